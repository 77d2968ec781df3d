# tests/<folder>/*_test.cc become one Catch2 program, <folder>_test, with one ctest entry per case.
include(Catch)
if(OPENEFS_SANITIZE MATCHES "thread")
  # Suppressions by function name need a symbolizer; Debian's clang comes without its own.
  find_program(OPENEFS_SYMBOLIZER NAMES llvm-symbolizer addr2line REQUIRED)
  set(sanitizer_env "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp:halt_on_error=1:external_symbolizer_path=${OPENEFS_SYMBOLIZER}")
endif()

# Catch2 tells the line of a failure by itself, and line tables are a tenth of the time to compile a test.
add_compile_options($<$<CONFIG:Release>:-g0>)

set(test_headers_metadata <metadata/state_machine.h>)
set(test_headers_control <tests/metadata/state/test_group.h>)

function(openefs_test folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "(_fuzz|/test_group)\\.cc$")
  if(NOT sources)
    return()
  endif()
  add_executable(${folder}_test ${sources})
  target_include_directories(${folder}_test PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${folder}_test PRIVATE -Wall -Wextra -Werror)
  target_compile_definitions(${folder}_test PRIVATE OPENEFS_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  target_link_libraries(${folder}_test PRIVATE ${ARGN} Catch2::Catch2WithMain)
  openefs_precompile(${folder}_test <catch2/catch.hpp> ${OPENEFS_HEADERS_${folder}} ${test_headers_${folder}})
  openefs_unity(${folder}_test ${OPENEFS_UNOPTIMIZED_BATCH_BYTES})
  catch_discover_tests(${folder}_test TEST_PREFIX "${folder}: " DISCOVERY_MODE PRE_TEST
    PROPERTIES TIMEOUT 300 LABELS unit ENVIRONMENT "${sanitizer_env}")
endfunction()

# The disk in memory that loses what was not synced.
add_library(openefs_memory_disk STATIC disk/memory_file_system.cc)
target_compile_options(openefs_memory_disk PRIVATE -Wall -Wextra -Werror)
target_link_libraries(openefs_memory_disk PUBLIC openefs_common)

# A metadata group without Raft, which five of the programs use.
add_library(openefs_test_group STATIC metadata/state/test_group.cc)
target_compile_options(openefs_test_group PRIVATE -Wall -Wextra -Werror)
target_link_libraries(openefs_test_group PUBLIC openefs_metadata Catch2::Catch2)

openefs_test(common openefs_common openefs_memory_disk)
openefs_test(replication openefs_replication openefs_memory_disk)
openefs_test(metadata openefs_test_group)
openefs_test(datastore openefs_datastore openefs_memory_disk)
openefs_test(server openefs_server)
openefs_test(control openefs_control openefs_test_group)
openefs_test(bench openefs_bench)
openefs_test(repo openefs_common)

# Hosts with eight processors or more have several polling threads.
add_test(NAME "common: calls with four polling threads"
  COMMAND common_test --filenames-as-tags "[#calls_test],[#back_test],[#unary_test],[#asked_call_test]")
set_tests_properties("common: calls with four polling threads" PROPERTIES TIMEOUT 300 LABELS unit
  ENVIRONMENT "OPENEFS_POLLING_THREADS=4;${sanitizer_env}")

# Optimizing the assertions of these tests takes minutes and saves seconds. What they test is optimized.
if(NOT OPENEFS_SANITIZE)
  foreach(folder bench common control datastore metadata replication server)
    target_compile_options(${folder}_test PRIVATE -O0)
  endforeach()
endif()

# The cluster simulator: a library, its program, and a test that runs a fixed budget of seeds.
file(GLOB_RECURSE sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/*.cc)
set(sim_tests ${sim_sources})
list(FILTER sim_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER sim_sources EXCLUDE REGEX "(_test|/main)\\.cc$")
add_library(openefs_sim STATIC ${sim_sources})
target_include_directories(openefs_sim PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(openefs_sim PRIVATE -Wall -Wextra -Werror)
target_link_libraries(openefs_sim PUBLIC openefs_metadata openefs_memory_disk)
openefs_precompile(openefs_sim ${OPENEFS_HEADERS_metadata} ${OPENEFS_HEADERS_replication})
openefs_unity(openefs_sim ${OPENEFS_BATCH_BYTES})
add_executable(openefs-sim sim/main.cc)
target_compile_options(openefs-sim PRIVATE -Wall -Wextra -Werror)
target_link_libraries(openefs-sim PRIVATE openefs_sim)
if(NOT OPENEFS_SANITIZE)
  target_link_libraries(openefs-sim PRIVATE PkgConfig::JEMALLOC)
endif()
add_executable(sim_test ${sim_tests})
openefs_unity(sim_test ${OPENEFS_BATCH_BYTES})
target_compile_options(sim_test PRIVATE -Wall -Wextra -Werror)
target_link_libraries(sim_test PRIVATE openefs_sim Catch2::Catch2WithMain)
catch_discover_tests(sim_test TEST_SPEC "~[seeds]" TEST_PREFIX "sim: " DISCOVERY_MODE PRE_TEST
  PROPERTIES TIMEOUT 300 LABELS unit)
catch_discover_tests(sim_test TEST_SPEC "[seeds]" TEST_PREFIX "sim: " DISCOVERY_MODE PRE_TEST
  PROPERTIES TIMEOUT 900 LABELS sim)

# Production jobs in a simulated cluster: places on their way between data nodes, file systems between groups,
# and Max I/O.
foreach(folder moves migration shards)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cc)
  add_executable(${folder}_test ${sources})
  target_include_directories(${folder}_test PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${folder}_test PRIVATE -Wall -Wextra -Werror)
  target_link_libraries(${folder}_test PRIVATE openefs_control openefs_test_group Catch2::Catch2WithMain)
  openefs_precompile(${folder}_test <catch2/catch.hpp> <proto/records.pb.h>)
  openefs_unity(${folder}_test ${OPENEFS_BATCH_BYTES})
  catch_discover_tests(${folder}_test TEST_PREFIX "${folder}: " DISCOVERY_MODE PRE_TEST
    PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
target_sources(shards_test PRIVATE migration/store.cc migration/world.cc sim/kernel/scheduler.cc)
if(NOT OPENEFS_SANITIZE)
  target_link_libraries(shards_test PRIVATE PkgConfig::JEMALLOC)
endif()

# The program itself, from outside. Debian's own Python, as that has Debian's boto3 and selenium. The cost makes
# the long ones begin first, so that the short tests run while they wait.
function(openefs_cli_test name timeout)
  add_test(NAME "cli: ${name}"
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/cli/${name}.py $<TARGET_FILE:openefs>)
  set_tests_properties("cli: ${name}" PROPERTIES TIMEOUT ${timeout} COST ${timeout} LABELS unit SKIP_RETURN_CODE 77
    DEPENDS "guest: cluster")
endfunction()
if(NOT OPENEFS_SANITIZE)
  openefs_cli_test(aws_test 600)
  openefs_cli_test(certificates_test 600)
  openefs_cli_test(classes_test 600)
  openefs_cli_test(console_test 600)
  openefs_cli_test(dev_test 600)
  openefs_cli_test(efs_actions_test 600)
  openefs_cli_test(efs_errors_test 600)
  openefs_cli_test(efs_sequences_test 600)
  openefs_cli_test(efs_test 600)
  openefs_cli_test(groups_test 900)
  openefs_cli_test(javascript_test 900)
  openefs_cli_test(join_test 900)
  openefs_cli_test(keys_test 600)
  openefs_cli_test(kms_test 600)
  openefs_cli_test(max_io_test 600)
  openefs_cli_test(metering_test 600)
  openefs_cli_test(outside_kms_test 600)
  openefs_cli_test(replicas_test 900)
  openefs_cli_test(stop_test 300)
  openefs_cli_test(terraform_test 600)
  # Its six hosts do not join in time while other clusters starve them.
  set_tests_properties("cli: join_test" PROPERTIES RUN_SERIAL TRUE)
endif()

# tests/<folder>/*_fuzz.cc: one libFuzzer program each, with tests/<folder>/support if there is one.
if(OPENEFS_FUZZ)
  file(GLOB_RECURSE fuzzers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
  foreach(source ${fuzzers})
    get_filename_component(name ${source} NAME_WE)
    get_filename_component(directory ${source} DIRECTORY)
    file(GLOB support CONFIGURE_DEPENDS ${directory}/support/*.cc)
    add_executable(${name} ${source} ${support})
    target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    file(RELATIVE_PATH folder ${CMAKE_CURRENT_SOURCE_DIR} ${directory})
    string(REGEX REPLACE "/.*" "" folder ${folder})
    target_link_libraries(${name} PRIVATE openefs_${folder})
    if(folder STREQUAL "server")
      target_link_libraries(${name} PRIVATE openefs_control)
    endif()
  endforeach()
endif()

add_subdirectory(guest)

add_subdirectory(deploy)

add_subdirectory(net)
