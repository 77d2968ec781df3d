# Compiler, warnings, sanitizers and linker: one place for everything that is not a dependency.

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  message(FATAL_ERROR
    "g++ ${CMAKE_CXX_COMPILER_VERSION} miscompiles C++20 coroutines; use clang 16 or newer")
endif()

string(REGEX MATCH "^[0-9]+" OPENEFS_COMPILER_MAJOR "${CMAKE_CXX_COMPILER_VERSION}")

option(OPENEFS_TESTS "Build the tests" ON)
option(OPENEFS_FUZZ "Build the libFuzzer targets" OFF)
option(OPENEFS_COVERAGE "Instrument for source coverage" OFF)
set(OPENEFS_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -gline-tables-only")
# NDEBUG concerns the assertions of libraries, which the other presets keep. OPENEFS_CHECK is always on.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG -gline-tables-only")

# Newer compilers and libraries bring new warnings, which must not stop a user's build. So warnings are errors only
# with the toolchain of CI.
cmake_host_system_information(RESULT distribution QUERY DISTRIB_VERSION_CODENAME)
string(COMPARE EQUAL "${distribution} ${CMAKE_CXX_COMPILER_ID} ${OPENEFS_COMPILER_MAJOR}" "bookworm Clang 16" is_toolchain_of_ci)
option(OPENEFS_WERROR "Treat warnings as errors" ${is_toolchain_of_ci})
set(OPENEFS_TEST_WARNINGS -Wall -Wextra)
if(OPENEFS_WERROR)
  list(APPEND OPENEFS_TEST_WARNINGS -Werror)
endif()
if(OPENEFS_COMPILER_MAJOR GREATER_EQUAL 18)
  # A designated initializer leaves out the fields that keep their defaults.
  list(APPEND OPENEFS_TEST_WARNINGS -Wno-missing-field-initializers)
endif()
set(OPENEFS_WARNINGS ${OPENEFS_TEST_WARNINGS} -Wthread-safety)

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND OPENEFS_COMPILER_MAJOR GREATER_EQUAL 18)
  # Newer versions mangle some templates unlike g++, so they miss the instances in Debian's Abseil.
  add_compile_options(-fclang-abi-compat=17)
endif()
add_compile_options(-fno-omit-frame-pointer)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-march=x86-64-v2)
else()
  # Replicas on different processors must compute the same values. On x86-64-v2, char is signed and a multiplication
  # is never fused with an addition.
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
# A small request allocates many objects and often calls shared libraries. jemalloc frees an object
# faster when it is told the size, and it keeps more coroutine frames at hand than Asio's cache of two.
add_compile_options(-fPIE -fno-plt -fsized-deallocation)
add_link_options(-pie)
add_compile_definitions(BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION
  BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)

if(OPENEFS_SANITIZE)
  add_compile_options(-O1 -fsanitize=${OPENEFS_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${OPENEFS_SANITIZE})
  if(OPENEFS_SANITIZE MATCHES "thread")
    add_compile_definitions(OPENEFS_TSAN)
  endif()
endif()
if(OPENEFS_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(OPENEFS_COVERAGE)
  add_compile_options(-fprofile-instr-generate -fcoverage-mapping)
  add_link_options(-fprofile-instr-generate -fcoverage-mapping)
endif()

find_program(OPENEFS_MOLD mold)
if(OPENEFS_MOLD)
  add_link_options(-fuse-ld=mold)
endif()
find_program(OPENEFS_CCACHE ccache)
if(OPENEFS_CCACHE)
  # What ccache must look past to work with precompiled headers (Precompile.cmake). In depend mode it
  # does not run the preprocessor, which takes nearly as long as compiling a small file.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${OPENEFS_CCACHE})
endif()
