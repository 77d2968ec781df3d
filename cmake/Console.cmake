# The console's files become part of the program. Included, this file adds them to openefs_control; the build then
# runs it as a script (cmake -P) whenever one of them has changed.
if(CMAKE_SCRIPT_MODE_FILE)
  cmake_minimum_required(VERSION 4.4)
  set(entries "")
  foreach(file ${FILES})
    file(RELATIVE_PATH name ${FOLDER} ${file})
    file(SIZE ${file} bytes)
    file(READ ${file} content HEX)
    # In pieces, as no line of a program should be endless.
    string(REGEX REPLACE "(..)" "\\\\x\\1" content "${content}")
    string(REGEX REPLACE "(................................................................................)" "\\1\"\n    \""
      content "${content}")
    string(APPEND entries "      {\"${name}\", std::string_view(\n    \"${content}\", ${bytes})},\n")
  endforeach()
  file(WRITE ${OUTPUT} "#include \"control/api/console.h\"\n
namespace openefs::control {\n
const std::vector<ConsoleFile>& ConsoleFiles() {
  static const auto* files = new std::vector<ConsoleFile>{\n${entries}  };
  return *files;
}\n
}  // namespace openefs::control\n")
  return()
endif()

set(folder ${PROJECT_SOURCE_DIR}/control/api/console)
file(GLOB_RECURSE files CONFIGURE_DEPENDS ${folder}/*.html ${folder}/*.css ${folder}/*.js ${folder}/*.svg ${folder}/*.woff2)
set(output ${PROJECT_BINARY_DIR}/console_files.cc)
add_custom_command(OUTPUT ${output}
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DFOLDER=${folder} -DOUTPUT=${output} -P ${CMAKE_CURRENT_LIST_FILE}
  DEPENDS ${files} ${CMAKE_CURRENT_LIST_FILE} COMMENT "Packing the console" VERBATIM)
target_sources(openefs_control PRIVATE ${output})
