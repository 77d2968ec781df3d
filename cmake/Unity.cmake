# A small file costs far more for the templates that it instantiates than for its own code, and its
# neighbours instantiate the same ones. So neighbours are compiled together, in batches.
#
# A file would see the private names of those before it, so it joins no batch of which it mentions one.
# That is decided when CMake runs, as it does in `./do test`. After an error about a name of another
# file run `cmake --preset` again; if the error stays, change that name.

# Bytes of source in a batch. They bound what a change to one file compiles again.
set(OPENEFS_BATCH_BYTES 200000)
set(OPENEFS_UNOPTIMIZED_BATCH_BYTES 300000)

# Sets `result` to the names that `file` declares in unnamed namespaces. The format puts those in column 1.
function(openefs_private_names file result)
  file(STRINGS ${file} lines REGEX "^([a-zA-Z]|}  // namespace$)")
  string(REGEX REPLACE "[][\\]" "(" lines "${lines}")  # these would join the elements of a list
  set(names)
  set(is_private FALSE)
  foreach(line IN LISTS lines)
    if(line MATCHES "^(namespace {|})")
      string(COMPARE EQUAL "${line}" "namespace {" is_private)
    elseif(NOT is_private OR line MATCHES "^(namespace|template)")
      continue()
    elseif(line MATCHES "^(struct|class|enum class|enum) ([A-Za-z0-9_]+)")
      list(APPEND names ${CMAKE_MATCH_2})
    elseif(line MATCHES "^[^(={]* ([A-Za-z0-9_]+)([({]| =)")
      list(APPEND names ${CMAKE_MATCH_1})
    endif()
  endforeach()
  set(${result} ${names} PARENT_SCOPE)
endfunction()

# openefs_unity(target batch_bytes): each source joins the first batch that fits.
function(openefs_unity target batch_bytes)
  get_target_property(sources ${target} SOURCES)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${OPENEFS_PRECOMPILE} UNITY_BUILD_MODE GROUP)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source)
    file(SIZE ${source} bytes)
    file(READ ${source} code)
    string(REGEX REPLACE "// [^\n]*|(\\.|->|::)[A-Za-z0-9_]+" " " code "${code}")  # comments and members
    set(number 0)
    while(TRUE)
      math(EXPR number "${number} + 1")
      set(batch batch_${number})
      math(EXPR total "0${${batch}_bytes} + ${bytes}")
      if(total GREATER batch_bytes AND total GREATER bytes)
        continue()
      endif()
      list(JOIN ${batch}_names "|" any_name)
      if(any_name STREQUAL "" OR NOT code MATCHES "[^A-Za-z0-9_](${any_name})[^A-Za-z0-9_]")
        break()
      endif()
    endwhile()
    set(${batch}_bytes ${total})
    openefs_private_names(${source} names)
    list(APPEND ${batch}_names ${names})
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${batch})
  endforeach()
endfunction()
