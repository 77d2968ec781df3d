# Messages between roles and persisted records. Blobs travel beside the messages: see common/calls.
set(protos backup.proto common.proto cluster.proto raft.proto records.proto metadata.proto datastore.proto efs.proto calls.proto health.proto reflection.proto
  enrolment.proto meter.proto relay.proto repository.proto shard.proto snapshot.proto vault.proto)
list(APPEND protos snapshot_catalog.proto replication.proto)
list(APPEND protos changes.proto reconciliation.proto restore.proto transfer.proto)
list(APPEND protos audit.proto bucket.proto maintenance.proto file_audit.proto holders.proto inode_lease.proto notices.proto packing.proto quota.proto)
list(APPEND protos acl.proto home_directories.proto mirror.proto)

set(generated)
foreach(name ${protos})
  get_filename_component(stem ${name} NAME_WE)
  set(out ${PROJECT_BINARY_DIR}/gen/proto/${stem}.pb)
  add_custom_command(
    OUTPUT ${out}.cc ${out}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/gen
    COMMAND protobuf::protoc -I${PROJECT_SOURCE_DIR} --cpp_out=${PROJECT_BINARY_DIR}/gen proto/${name}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}
    VERBATIM)
  list(APPEND generated ${out}.cc)
endforeach()

add_library(openefs_proto STATIC ${generated})
target_include_directories(openefs_proto SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/gen)
target_link_libraries(openefs_proto PUBLIC protobuf::libprotobuf)
target_compile_options(openefs_proto PRIVATE -pthread)  # as everything that uses it
