# The load generator, a library: `openefs bench` and its tests use it.
file(GLOB_RECURSE generator CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/generator/*.cc)
add_library(openefs_bench STATIC ${generator})
target_include_directories(openefs_bench PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(openefs_bench PRIVATE -Wall -Wextra -Werror -Wthread-safety)
target_link_libraries(openefs_bench PUBLIC openefs_server)
openefs_precompile(openefs_bench <bench/generator/client.h>)
openefs_unity(openefs_bench ${OPENEFS_BATCH_BYTES})

# bench/*_bench.cc: one program each, run by hand.
# What a program links, where that is less than everything.
set(blob_bench_libraries openefs_datastore)
set(calls_bench_libraries openefs_common)
set(large_node_bench_libraries openefs_datastore)
set(limits_bench_libraries openefs_common)
set(idle_groups_bench_libraries openefs_replication)
set(metadata_apply_bench_libraries openefs_metadata)
set(raft_bench_libraries openefs_replication)
set(snapshot_bench_libraries openefs_replication)

file(GLOB benches CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cc)
foreach(source ${benches})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} EXCLUDE_FROM_ALL ${source})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  if(NOT ${name}_libraries)
    set(${name}_libraries openefs_server openefs_control)
  endif()
  target_link_libraries(${name} PRIVATE ${${name}_libraries})
  # With the allocator of `openefs`: that of glibc gives large buffers back to the kernel each time.
  if(NOT OPENEFS_SANITIZE)
    target_link_libraries(${name} PRIVATE PkgConfig::JEMALLOC)
  endif()
endforeach()
