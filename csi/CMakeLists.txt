# The protocols are a library of their own, so that a change to them rebuilds only the driver.
set(generated)
foreach(stem csi registration)
  set(out ${PROJECT_BINARY_DIR}/gen/csi/protocol/${stem})
  add_custom_command(
    OUTPUT ${out}.pb.cc ${out}.pb.h ${out}.grpc.pb.cc ${out}.grpc.pb.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/gen
    COMMAND protobuf::protoc -I${PROJECT_SOURCE_DIR} -I${Protobuf_INCLUDE_DIR}
      --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>
      --cpp_out=${PROJECT_BINARY_DIR}/gen --grpc_out=${PROJECT_BINARY_DIR}/gen csi/protocol/${stem}.proto
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/protocol/${stem}.proto
    VERBATIM)
  list(APPEND generated ${out}.pb.cc ${out}.grpc.pb.cc)
endforeach()
add_library(openefs_csi_protocol STATIC ${generated})
target_include_directories(openefs_csi_protocol SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/gen)
target_link_libraries(openefs_csi_protocol PUBLIC protobuf::libprotobuf gRPC::grpc++)

openefs_library(csi DEPS openefs_csi_protocol openefs_server openefs_control)
