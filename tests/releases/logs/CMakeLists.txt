# Old Raft logs: their test and their recorder. `record` copies this folder into a release's tree.
set(generated ${PROJECT_BINARY_DIR}/gen/tests/releases/logs/logs.pb)
add_custom_command(
  OUTPUT ${generated}.cc ${generated}.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/gen
  COMMAND protobuf::protoc -I${PROJECT_SOURCE_DIR} --cpp_out=${PROJECT_BINARY_DIR}/gen tests/releases/logs/logs.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS logs.proto
  VERBATIM)
# A library of its own, so that `./do lint` can generate the header without building the state machine.
add_library(openefs_old_logs_proto STATIC ${generated}.cc)
target_include_directories(openefs_old_logs_proto SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/gen)
target_link_libraries(openefs_old_logs_proto PUBLIC protobuf::libprotobuf)

add_library(openefs_old_logs STATIC archive.cc logged_operations.cc replayer.cc)
target_link_libraries(openefs_old_logs PUBLIC openefs_old_logs_proto openefs_metadata PkgConfig::ZSTD)
target_compile_definitions(openefs_old_logs PUBLIC OPENEFS_LOGS_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
use_test_headers(openefs_old_logs optimized)

add_executable(old_logs_test logs_test.cc)
target_link_libraries(old_logs_test PRIVATE openefs_old_logs Catch2::Catch2WithMain)
use_test_headers(old_logs_test optimized)
add_test(NAME "releases: old logs" COMMAND cpu_time $<TARGET_FILE:old_logs_test>)
set_tests_properties("releases: old logs" PROPERTIES TIMEOUT 900 LABELS unit PROCESSORS ${busy_slots})

add_executable(choose_logs EXCLUDE_FROM_ALL recorder/behaviours.cc recorder/choose.cc recorder/variants.cc)
add_library(openefs_capture OBJECT EXCLUDE_FROM_ALL recorder/capture.cc)
foreach(target choose_logs openefs_capture)
  target_link_libraries(${target} PUBLIC openefs_old_logs)
  use_test_headers(${target} optimized)
endforeach()
add_executable(rare_cases EXCLUDE_FROM_ALL recorder/rare_cases.cc)
target_link_libraries(rare_cases PRIVATE openefs_test_group Catch2::Catch2WithMain)
use_test_headers(rare_cases metadata)

# `record` names the test programs whose requests are captured.
if(OPENEFS_CAPTURED_PROGRAMS)
  file(READ recorder/capture.cc code)
  string(REGEX REPLACE "\" \\\\\n *\"" "" code "${code}")
  string(REGEX MATCHALL "_ZN7openefs[A-Za-z0-9_]+" symbols "${code}")
  list(TRANSFORM symbols PREPEND LINKER:--wrap=)
  foreach(program rare_cases ${OPENEFS_CAPTURED_PROGRAMS})
    target_link_libraries(${program} PRIVATE openefs_capture)
    target_link_options(${program} PRIVATE ${symbols})
  endforeach()
endif()
