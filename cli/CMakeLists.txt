file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
if(sources)
  add_executable(openefs ${sources})
  target_include_directories(openefs PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(openefs PRIVATE -Wall -Wextra -Werror -Wthread-safety)
  target_link_libraries(openefs PRIVATE openefs_server openefs_control openefs_bench CLI11::CLI11)
  openefs_precompile(openefs ${OPENEFS_HEADERS_control} cli11.h <cli/roles/cluster_connection.h>)
  set_source_files_properties(main.cc PROPERTIES
    COMPILE_DEFINITIONS OPENEFS_VERSION="${PROJECT_VERSION}" SKIP_PRECOMPILE_HEADERS ON)
  # Most of what a subcommand's file costs to compile is its copy of CLI11, so neighbours share one.
  # Their names must differ for that, also in unnamed namespaces.
  file(GLOB others CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*.cc)
  set_source_files_properties(main.cc ${others} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  set_target_properties(openefs PROPERTIES UNITY_BUILD ${OPENEFS_PRECOMPILE} UNITY_BUILD_BATCH_SIZE 7)
  if(NOT OPENEFS_SANITIZE)
    target_link_libraries(openefs PRIVATE PkgConfig::JEMALLOC)
  endif()
endif()
