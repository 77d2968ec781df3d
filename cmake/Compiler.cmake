# Chooses the compiler, unless -DCMAKE_CXX_COMPILER names one: the distribution's clang, or clang 16 where that is older.

function(openefs_reject_old_clang is_valid program)
  execute_process(COMMAND ${program} -dumpversion OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(NOT version VERSION_GREATER_EQUAL 16)
    set(${is_valid} FALSE PARENT_SCOPE)
  endif()
endfunction()

set(search NAMES_PER_DIR HINTS /usr/bin VALIDATOR openefs_reject_old_clang REQUIRED)
if(NOT CMAKE_C_COMPILER)
  find_program(CMAKE_C_COMPILER NAMES clang clang-16 ${search})
endif()
if(NOT CMAKE_CXX_COMPILER)
  find_program(CMAKE_CXX_COMPILER NAMES clang++ clang++-16 ${search})
endif()
