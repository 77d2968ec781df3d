# A small file costs far more for the templates that it instantiates than for its own code, and its
# neighbours instantiate the same ones. So neighbours are compiled together, in batches.
#
# Files that define the same name go into different batches. That is decided when CMake runs: after
# an error about a redefinition in another file, run `cmake --preset` again. A private name that
# collides with a header of a neighbour has to be changed.

# Bytes of source in a batch. The slowest batches then take some 15 s.
set(OPENEFS_BATCH_BYTES 40000)
set(OPENEFS_UNOPTIMIZED_BATCH_BYTES 100000)

# Sets `result` to the names that `file` declares at namespace scope, which the format puts in column 1.
function(openefs_declared_names file result)
  file(STRINGS ${file} lines REGEX "^[a-zA-Z]")
  string(REGEX REPLACE "[][\\]" "(" lines "${lines}")  # these would join the elements of a list
  set(names)
  foreach(line IN LISTS lines)
    if(line MATCHES "^(struct|class|enum class|enum) ([A-Za-z0-9_]+)")
      list(APPEND names ${CMAKE_MATCH_2})
    elseif(NOT line MATCHES "^(namespace|template)" AND line MATCHES "^[a-zA-Z][^(={]* ([A-Za-z0-9_]+)([({]| =)")
      list(APPEND names ${CMAKE_MATCH_1})
    endif()
  endforeach()
  set(${result} ${names} PARENT_SCOPE)
endfunction()

# openefs_unity(target batch_bytes): each source joins the first batch of its directory that has room
# and none of its names. `batch_bytes` of source bound what a change to one file compiles again.
function(openefs_unity target batch_bytes)
  get_target_property(sources ${target} SOURCES)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${OPENEFS_PRECOMPILE} UNITY_BUILD_MODE GROUP)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(GET source PARENT_PATH directory)
    file(RELATIVE_PATH directory ${PROJECT_SOURCE_DIR} ${directory})
    file(SIZE ${source} bytes)
    openefs_declared_names(${source} names)
    list(JOIN names "|" any_name)
    set(number 0)
    while(TRUE)
      math(EXPR number "${number} + 1")
      string(MAKE_C_IDENTIFIER ${directory}_${number} batch)
      math(EXPR total "0${${batch}_bytes} + ${bytes}")
      if(total EQUAL bytes OR (total LESS_EQUAL batch_bytes AND NOT "${${batch}_names}" MATCHES "<(${any_name})>"))
        break()
      endif()
    endwhile()
    set(${batch}_bytes ${total})
    foreach(name ${names})
      string(APPEND ${batch}_names "<${name}>")
    endforeach()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${batch})
  endforeach()
endfunction()
