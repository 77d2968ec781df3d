#include "tests/metadata/ops/walk.h"

#include <set>

#include "common/limits.h"
#include "tests/metadata/ops/minor_two_shell.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kMaxSize = 200'000;  // small enough that writes meet

// Hard links stay links.
std::shared_ptr<ModelNode> CopyNode(
    const ModelNode& node, std::map<const ModelNode*, std::shared_ptr<ModelNode>>* copies) {
  std::shared_ptr<ModelNode>& copy = (*copies)[&node];
  if (copy != nullptr) return copy;
  copy = std::make_shared<ModelNode>(node);
  for (auto& [name, child] : copy->children) child = CopyNode(*child, copies);
  return copy;
}

}  // namespace

std::shared_ptr<ModelNode> Walk::CopyOfModel() const {
  std::map<const ModelNode*, std::shared_ptr<ModelNode>> copies;
  return CopyNode(*model_.root(), &copies);
}

void Walk::CompareTree(const std::string& path, const ModelNode& tree) {
  std::map<const ModelNode*, uint64_t> inodes;
  CompareNode(path, tree, &inodes);
}

void Walk::Make() {
  const std::string path = Path();
  const uint32_t mode = random_() % 01000;
  switch (random_() % 6) {
    case 0:
      return Same("symlink", shell_.Symlink("to/" + path, path),
                  model_.Symlink("to/" + path, path));
    case 1:
      return Same("fifo", shell_.MakeNode(pb::FIFO, path, mode), model_.Make(pb::FIFO, path, mode));
    case 2:
    case 3:
      return Same("mkdir", shell_.Mkdir(path, mode), model_.Make(pb::DIRECTORY, path, mode));
    default:
      return Same("create", shell_.MakeFile(path, mode), model_.Make(pb::REGULAR, path, mode));
  }
}

void Walk::Remove() {
  const std::string path = Path();
  Same("remove", shell_.Remove(path), model_.Remove(path));
}

void Walk::Rename() {
  const std::string from = Path(), to = Path();
  Same(absl::StrCat("rename ", from, " ", to), shell_.Rename(from, to), model_.Rename(from, to));
}

void Walk::Link() {
  const std::string from = Path(), to = Path();
  Same(absl::StrCat("link ", from, " ", to), shell_.Link(from, to), model_.Link(from, to));
}

void Walk::Truncate() {
  const std::string path = Path();
  const uint64_t size = random_() % 3 == 0 ? 0 : random_() % kMaxSize;
  Same("truncate", shell_.Truncate(path, size), model_.Truncate(path, size));
}

void Walk::Chmod() {
  const std::string path = Path();
  const uint32_t mode = random_() % 010000;
  Same("chmod", shell_.Chmod(path, mode), model_.Chmod(path, mode));
}

void Walk::WriteBlob() {
  const std::string path = Path();
  const uint64_t offset = random_() % kMaxSize;
  std::string bytes;
  const pb::FsError real =
      shell_.WriteBlob(path, offset, 1 + random_() % 60'000, &bytes, random_() % 4);
  Same("write blob", real, model_.Write(path, offset, bytes));
}

void Walk::WriteInline() {
  const std::string path = Path();
  const uint64_t offset = random_() % kMaxSize;
  const uint32_t length = 1 + random_() % (random_() % 2 == 0 ? 100 : kInlineBytes);
  const std::string bytes(length, static_cast<char>('A' + random_() % 26));
  Same("write inline", shell_.WriteInline(path, offset, bytes), model_.Write(path, offset, bytes));
}

void Walk::ReadRange() {
  const std::string path = Path();
  std::string bytes;
  const uint64_t offset = random_() % kMaxSize;
  const uint32_t count = random_() % 50'000;
  const pb::FsError real = shell_.ReadFile(path, offset, count, &bytes);
  const pb::FsError expected = model_.Write(path, 0, "");  // changes nothing
  Same("read", real, expected);
}

void Walk::OpenOrClose() {
  if (!opens_.empty() && random_() % 2 == 0) {
    std::swap(opens_[random_() % opens_.size()], opens_.back());
    Same("close", shell_.CloseFile(opens_.back().file, opens_.back().stateid), pb::FS_OK);
    opens_.pop_back();
    return;
  }
  const std::string path = Path();
  OpenFile open{model_.File(path), {}, {}};
  if (open.node == nullptr) return;
  for (const OpenFile& other : opens_)
    if (other.node == open.node) return;
  Same("open", shell_.OpenFile(path, 3, &open.stateid, &open.file), pb::FS_OK);
  opens_.push_back(open);
}

pb::SegmentRequest Walk::OnOpen(const OpenFile& open) {
  pb::SegmentRequest request;
  request.set_group(kTestGroup);
  request.mutable_slot()->set_session_id(shell_.SessionId());
  request.mutable_slot()->set_slot(7);
  request.mutable_slot()->set_sequence_id(++sequence_id_);
  *request.add_operations()->mutable_put_file()->mutable_file() = open.file;
  return request;
}

// A descriptor writes whether or not the file still has a name.
void Walk::WriteOpen() {
  if (opens_.empty()) return;
  const OpenFile& open = opens_[random_() % opens_.size()];
  const uint64_t offset = random_() % kMaxSize;
  const std::string bytes(1 + random_() % 5'000, static_cast<char>('0' + random_() % 10));
  pb::SegmentRequest request = OnOpen(open);
  pb::WriteCommit* write = request.add_operations()->mutable_write_commit();
  *write->mutable_stateid() = open.stateid;
  write->set_offset(offset);
  write->set_length(static_cast<uint32_t>(bytes.size()));
  write->set_inline_data(bytes);
  Same("write open", Shell::ErrorOf(shell_.Apply(request)), pb::FS_OK);
  std::string& data = open.node->data;
  if (data.size() < offset + bytes.size()) data.resize(offset + bytes.size(), '\0');
  data.replace(offset, bytes.size(), bytes);
}

// Empty: none was found.
std::string Walk::ExistingFile() {
  for (int tries = 0; tries < 50; ++tries) {
    const std::string path = Path();
    if (model_.File(path) != nullptr) return path;
  }
  return "";
}

void Walk::StepOfMinorTwo() {
  const std::string path = ExistingFile(), other = ExistingFile();
  if (path.empty() || other.empty()) return;
  std::string& data = model_.File(path)->data;
  const uint64_t offset = random_() % kMaxSize, length = 1 + random_() % 30'000;
  std::string bytes;
  switch (random_() % 7) {
    case 0:
      return ChangeXattr(path, model_.File(path).get());
    case 1:
      data.resize(std::max(data.size(), offset + length), '\0');
      return Same("allocate",
                  minor_two::On(shell_, path, minor_two::Allocate(offset, length)).error(),
                  pb::FS_OK);
    case 2:
      for (uint64_t at = offset; at < std::min(offset + length, data.size()); ++at) data[at] = '\0';
      return Same("punch",
                  minor_two::On(shell_, path, minor_two::Deallocate(offset, length)).error(),
                  pb::FS_OK);
    case 3:  // so that there are blobs to share
      REQUIRE(shell_.WriteBlob(path, offset, 60'000, &bytes) == pb::FS_OK);
      return Same("write blob", pb::FS_OK, model_.Write(path, offset, bytes));
    default:
      return CopyOrClone(path, other);
  }
}

void Walk::ChangeXattr(const std::string& path, ModelNode* node) {
  const std::string name(1 + random_() % 3, 'x'), value(random_() % 3 * 3'000, 'v');
  const bool removes = random_() % 3 == 0;
  const pb::Operation change =
      removes ? minor_two::RemoveXattr(name) : minor_two::SetXattr(name, value);
  const bool existed = node->xattrs.erase(name) > 0;
  if (!removes) node->xattrs[name] = value;
  Same("xattr", minor_two::On(shell_, path, change).error(),
       removes && !existed ? pb::FS_NOXATTR : pb::FS_OK);
}

void Walk::CopyOrClone(const std::string& from, const std::string& to) {
  const bool clones = random_() % 2 == 0;
  const uint64_t unit = clones ? kCloneBlockBytes : 1;
  const std::string& data = model_.File(from)->data;
  const uint64_t source = random_() % (data.size() + 1) / unit * unit;
  const uint64_t target = random_() % kMaxSize / unit * unit;
  const uint64_t count = unit + random_() % 50'000 / unit * unit;
  const bool overlaps = source < target + count && target < source + count;
  const bool is_invalid = source + count > data.size() ||
                          (model_.File(from) == model_.File(to) && (overlaps || !clones));
  const pb::OperationResult real = minor_two::Share(
      shell_, from, to, (clones ? minor_two::Clone : minor_two::Copy)(source, target, count));
  Same("copy", real.error(),
       is_invalid ? pb::FS_INVAL : model_.Write(to, target, data.substr(source, count)));
}

// Tests never write zeros. Merges may fill holes of less than a page.
void Walk::CompareHoles(const std::string& path, const std::string& data) {
  for (uint64_t hole = 0; hole < data.size();) {
    const uint64_t begin = minor_two::Find(shell_, path, hole, false);
    REQUIRE(data.find_first_not_of('\0', hole) >= begin);
    if (begin == minor_two::kNothingFound) return;
    hole = minor_two::Find(shell_, path, begin, true);
    REQUIRE(hole > begin);
    REQUIRE(begin % kSeekBlockBytes == 0);
    REQUIRE((hole % kSeekBlockBytes == 0 || hole == data.size()));
    REQUIRE(data.substr(begin, hole - begin).find(std::string(3 * kExtentPageBytes, '\0')) ==
            std::string::npos);
  }
}

void Walk::CompareOpen(const OpenFile& open, std::map<const ModelNode*, uint64_t>* inodes) {
  pb::SegmentRequest request = OnOpen(open);
  *request.add_operations()->mutable_read_plan()->mutable_stateid() = open.stateid;
  request.mutable_operations(1)->mutable_read_plan()->set_count(kMaxIoBytes);
  request.add_operations()->mutable_get_attr();
  const pb::SegmentResponse response = shell_.Read(request);
  REQUIRE(Shell::ErrorOf(response) == pb::FS_OK);
  REQUIRE(response.results(2).attributes().nlink() == open.node->nlink);
  const bool same = shell_.Bytes(response.results(1).read_plan()) == open.node->data;
  REQUIRE(same);
  inodes->try_emplace(open.node.get(), open.file.inode());
}

void Walk::CompareNode(const std::string& path, const ModelNode& node,
                       std::map<const ModelNode*, uint64_t>* inodes) {
  INFO(path);
  const pb::Attributes attributes = shell_.MustStat(path);
  REQUIRE(attributes.type() == node.type);
  REQUIRE(attributes.mode() == node.mode);
  REQUIRE(attributes.nlink() == node.nlink);
  const uint64_t inode = attributes.file().inode();
  REQUIRE(inodes->try_emplace(&node, inode).first->second == inode);
  REQUIRE((minor_two::XattrsOf(shell_, path) == node.xattrs));
  if (node.type == pb::REGULAR) CompareHoles(path, node.data);
  if (node.type == pb::DIRECTORY) return CompareDirectory(path, node, inodes);
  REQUIRE(attributes.size() == node.data.size());
  std::string bytes;
  if (node.type == pb::SYMLINK) {
    REQUIRE(shell_.ReadLink(path, &bytes) == pb::FS_OK);
  } else if (node.type == pb::REGULAR) {
    REQUIRE(shell_.ReadFile(path, 0, kMaxIoBytes, &bytes) == pb::FS_OK);
  }
  const bool same = bytes == node.data;  // not for a failure message of 200 KB
  REQUIRE(same);
}

void Walk::CompareDirectory(const std::string& path, const ModelNode& node,
                            std::map<const ModelNode*, uint64_t>* inodes) {
  std::set<std::string> real, expected;
  for (const auto& entry : shell_.List(path, 3).entries) REQUIRE(real.insert(entry.name()).second);
  for (const auto& [name, child] : node.children) expected.insert(name);
  REQUIRE(real == expected);
  for (const auto& [name, child] : node.children)
    CompareNode(absl::StrCat(path, path.empty() ? "" : "/", name), *child, inodes);
}

}  // namespace openefs::metadata
