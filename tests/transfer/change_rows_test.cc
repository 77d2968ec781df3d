#include "metadata/contract/change_rows.h"

#include <catch2/catch.hpp>

namespace openefs::metadata {

TEST_CASE("a streamed inode has no unknown field in any of its parts") {
  pb::InodeRecord valid;
  valid.set_type(pb::REGULAR);
  const auto passes = [](const pb::InodeRecord& record) {
    pb::ChangeRow row;
    row.set_key(MakeChangeKey(ChangeTag::kInode, 9));
    row.set_value(record.SerializeAsString());
    return CheckChangeRow(1, row, 0).ok();
  };
  REQUIRE(passes(valid));
  for (int i = 0; i < pb::InodeRecord::descriptor()->field_count(); ++i) {
    const auto* field = pb::InodeRecord::descriptor()->field(i);
    const auto* fields = pb::InodeRecord::GetReflection();
    pb::InodeRecord record = valid;
    google::protobuf::Message* part = &record;
    if (field->message_type() != nullptr)
      part = field->is_repeated() ? fields->AddMessage(&record, field)
                                  : fields->MutableMessage(&record, field);
    part->GetReflection()->MutableUnknownFields(part)->AddVarint(999, 1);
    CAPTURE(field->name());
    CHECK_FALSE(passes(record));
  }
}

}  // namespace openefs::metadata
