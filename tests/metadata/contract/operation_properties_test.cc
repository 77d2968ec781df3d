// The table of operation properties is complete, and its columns fit together.
#include "metadata/contract/operation_properties.h"

#include <catch2/catch.hpp>
#include <vector>

#include "google/protobuf/descriptor.h"

namespace openefs::metadata {
namespace {

constexpr FileSystemId kNamedFileSystem = 7;

// One operation of each kind. Those that have a field fs_id name a file system in it.
std::vector<pb::Operation> OneOfEachKind() {
  const auto* kinds = pb::Operation::descriptor()->FindOneofByName("kind");
  std::vector<pb::Operation> operations(kinds->field_count());
  for (int i = 0; i < kinds->field_count(); ++i) {
    auto* request = pb::Operation::GetReflection()->MutableMessage(&operations[i], kinds->field(i));
    const auto* fs_id = request->GetDescriptor()->FindFieldByName("fs_id");
    if (fs_id != nullptr) request->GetReflection()->SetUInt64(request, fs_id, kNamedFileSystem);
  }
  return operations;
}

}  // namespace

TEST_CASE("contract: every operation has a row of properties") {
  CHECK(FindProperties(pb::Operation::KIND_NOT_SET) != nullptr);
  for (const pb::Operation& operation : OneOfEachKind()) {
    INFO("operation_properties.cc needs a row for " << operation.ShortDebugString());
    CHECK(FindProperties(operation.kind_case()) != nullptr);
  }
}

TEST_CASE("contract: a read changes nothing, and no mutation counts as a short read") {
  using Row = OperationProperties;
  for (const pb::Operation& operation : OneOfEachKind()) {
    INFO(operation.ShortDebugString());
    const Row& row = PropertiesOf(operation);
    if (row.effect == Row::Effect::kReads) {
      CHECK(row.reach == Row::Reach::kSlot);
      CHECK(row.growth == Row::Growth::kSame);
    } else {
      CHECK(row.answer == Row::Answer::kLong);
    }
  }
}

TEST_CASE("contract: a row takes the file system from its own operation") {
  const std::vector<pb::Operation> operations = OneOfEachKind();
  int naming = 0;
  for (const pb::Operation& own : operations) {
    for (const pb::Operation& other : operations) {
      if (PropertiesOf(own).names(other) == 0) continue;
      ++naming;
      CHECK(own.kind_case() == other.kind_case());
    }
  }
  CHECK(naming > 0);
}

}  // namespace openefs::metadata
