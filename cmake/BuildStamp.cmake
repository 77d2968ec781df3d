# The version and the commit become part of the program (cli/build_stamp.h). Included, this file adds a source to `openefs`.
# Every build then runs it as a script (cmake -P), which rewrites that source only if its text changes.
#
# The commit is twelve hex digits, with "-modified" if tracked files differ from it, or "unknown".
if(CMAKE_SCRIPT_MODE_FILE)
  cmake_minimum_required(VERSION 4.4)
  # `git archive` fills this in (.gitattributes).
  set(commit "$Format:%H$")
  # Naming the directory keeps git from finding a repository above an unpacked archive.
  set(git git --no-optional-locks --git-dir=${SOURCE}/.git --work-tree=${SOURCE})
  execute_process(COMMAND ${git} rev-parse HEAD OUTPUT_VARIABLE head RESULT_VARIABLE failed ERROR_QUIET)
  if(NOT failed)
    set(commit "${head}")
    # This fails in a container build, which gets the references without the objects.
    execute_process(COMMAND ${git} status --porcelain --untracked-files=no OUTPUT_VARIABLE changes ERROR_QUIET)
  endif()
  if(commit MATCHES "^[0-9a-f]+")
    string(SUBSTRING "${commit}" 0 12 commit)
  else()
    set(commit unknown)
  endif()
  if(changes)
    string(APPEND commit -modified)
  endif()
  file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "#include \"cli/build_stamp.h\"

const char openefs::cli::kVersion[] = \"${VERSION}\";
const char openefs::cli::kCommit[] = \"${commit}\";
")
  return()
endif()

set(stamp ${CMAKE_CURRENT_BINARY_DIR}/build_stamp.cc)
add_custom_target(openefs_build_stamp BYPRODUCTS ${stamp}
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${stamp} -P ${CMAKE_CURRENT_LIST_FILE}
  COMMENT "Reading the commit" VERBATIM)
target_sources(openefs PRIVATE ${stamp})
set_source_files_properties(${stamp} PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
