#include "control/api/backup/describe_file.h"

#include <string>

#include "absl/strings/str_format.h"
#include "common/acl/stored.h"
#include "common/acl/text.h"
#include "common/text.h"
#include "control/web/http/uri.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control::backup {

boost::json::object DescribeFile(const ListedFile& file) {
  boost::json::object item;
  item["Path"] = EscapeUnprintable(file.path);
  item["EncodedPath"] = PercentEncode(file.path, "/");
  if (!file.record.ok()) {
    item["Damage"] = EscapeUnprintable(std::string(file.record.status().message()));
    return item;
  }
  pb::InodeRecord record = *file.record;
  metadata::RestoreMask(&record);
  item["Type"] = pb::FileType_Name(record.type());
  item["Permissions"] = absl::StrFormat("%04o", record.mode());
  if (const acl::Acls acls = acl::AclsOf(record); acls.IsExtended())
    item["Acl"] = acl::ShortText(acls);
  item["Uid"] = record.uid();
  item["Gid"] = record.gid();
  item["ModificationTime"] = record.mtime().seconds();
  if (record.type() == pb::REGULAR) item["Size"] = record.size();
  if (record.type() == pb::SYMLINK) item["Target"] = EscapeUnprintable(record.symlink_target());
  return item;
}

}  // namespace openefs::control::backup
