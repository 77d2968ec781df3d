# Headers of the standard library and of other projects that most files include are parsed once for each
# target: that halves the processor time of a build. Headers of our own stay out, for they change, except
# those that most files of a target include anyway.
option(OPENEFS_PRECOMPILE "Precompile what most files include; OFF shows includes that are missing" ON)

set(OPENEFS_COMMON_HEADERS
  <algorithm> <array> <atomic> <chrono> <cstdint> <deque> <functional> <future> <map> <memory>
  <filesystem> <fstream> <random> <span> <variant>
  <optional> <set> <string> <string_view> <thread> <utility> <vector>
  <absl/container/btree_map.h> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
  <absl/container/inlined_vector.h> <absl/functional/any_invocable.h> <absl/status/statusor.h>
  <absl/strings/str_cat.h> <absl/strings/str_format.h> <absl/strings/str_join.h>
  <absl/strings/str_split.h> <absl/synchronization/mutex.h> <absl/types/span.h>
  <google/protobuf/arena.h> <google/protobuf/generated_message_reflection.h>
  <google/protobuf/generated_message_util.h> <google/protobuf/io/coded_stream.h>
  <google/protobuf/map_field_inl.h> <google/protobuf/message.h> <google/protobuf/repeated_field.h>
  <google/protobuf/unknown_field_set.h>)

# What the files of a folder, and its tests, include besides.
set(OPENEFS_HEADERS_replication <proto/raft.pb.h> <replication/raft/raft.h>)
set(OPENEFS_HEADERS_metadata_client <proto/metadata.pb.h> <proto/efs.pb.h>)
set(OPENEFS_HEADERS_metadata <proto/records.pb.h> <metadata/state/context.h> <metadata/schema/keys.h>)
set(OPENEFS_HEADERS_datastore <proto/datastore.pb.h> <common/buffer.h> <common/metrics/metrics.h>)
set(OPENEFS_HEADERS_server <proto/metadata.pb.h> <datastore/client/blob_client.h> <common/xdr/xdr.h> <server/rpc/program.h>
  <boost/asio/any_io_executor.hpp> <boost/asio/awaitable.hpp> <boost/asio/use_awaitable.hpp>)
set(OPENEFS_HEADERS_control <proto/metadata.pb.h> <proto/efs.pb.h> <boost/json/value.hpp>
  <metadata/secrets/key_service.h> <metadata/client/record_store.h>)

# openefs_precompile(target [HEADER...]): those and, for this target, some more.
function(openefs_precompile target)
  if(NOT OPENEFS_PRECOMPILE)
    return()
  endif()
  target_precompile_headers(${target} PRIVATE ${OPENEFS_COMMON_HEADERS} ${ARGN})
  # The same headers give the same file, whenever it is made: compiler caches depend on that.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>)
endfunction()
