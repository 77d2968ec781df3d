// Random operations on a file system and on its model.
#pragma once

#include <catch2/catch.hpp>
#include <random>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "metadata/schema/merges.h"
#include "tests/metadata/ops/model.h"
#include "tests/metadata/ops/shell.h"

namespace openefs::metadata {

// The same random step for the file system and the model.
class Walk {
 public:
  Walk(Shell& shell, uint32_t seed) : shell_(shell), random_(seed) {}

  void Step() {
    if (random_() % 2 == 0) StepOfMinorTwo();
    switch (random_() % 14) {
      case 0:
      case 1:
        return Make();
      case 2:
        return Remove();
      case 3:
      case 4:
        return Rename();
      case 5:
        return Link();
      case 6:
        return Truncate();
      case 7:
        return Chmod();
      case 8:
        return WriteBlob();
      case 9:
      case 10:
        return WriteInline();
      case 11:
        return OpenOrClose();
      case 12:
        return WriteOpen();
      default:
        return ReadRange();
    }
  }

  // Enough small writes, with gaps, to span many tables and to be worth a merge.
  void WriteInPieces(const std::string& path) {
    Same("create", shell_.MakeFile(path), model_.Make(pb::REGULAR, path, 0644));
    for (uint64_t piece = 0; piece < 2 * kSmallWritesPerLook; ++piece) {
      const uint64_t offset = piece * 4'000 + random_() % 500;
      const std::string bytes(1'000 + random_() % 2'000, static_cast<char>('a' + random_() % 26));
      Same("write", shell_.WriteInline(path, offset, bytes), model_.Write(path, offset, bytes));
    }
  }

  // The whole tree, and that the store agrees with itself.
  void Compare() {
    std::map<const ModelNode*, uint64_t> inodes;
    CompareNode("", *model_.root(), &inodes);
    for (const OpenFile& open : opens_) CompareOpen(open, &inodes);
    const CheckReport report = shell_.Check();
    INFO(absl::StrJoin(report.problems, "\n"));
    REQUIRE(report.Clean());
    REQUIRE(report.inodes == inodes.size());
  }

  std::shared_ptr<ModelNode> CopyOfModel() const;
  void CompareTree(const std::string& path, const ModelNode& tree);

 private:
  struct OpenFile {
    std::shared_ptr<ModelNode> node;
    pb::FileRef file;
    pb::Stateid stateid;
  };

  // Few names and levels, so that steps meet.
  std::string Path() {
    std::string path;
    for (uint32_t depth = random_() % 3;; --depth) {
      absl::StrAppend(&path, path.empty() ? "" : "/", std::string(1, 'a' + random_() % 5));
      if (depth == 0) return path;
    }
  }
  void Same(absl::string_view what, pb::FsError real, pb::FsError model) {
    INFO(std::string(what));
    REQUIRE(pb::FsError_Name(real) == pb::FsError_Name(model));
  }

  void Make();
  void Remove();
  void Rename();
  void Link();
  void Truncate();
  void Chmod();
  void WriteBlob();
  void WriteInline();
  void ReadRange();
  void OpenOrClose();
  void WriteOpen();
  std::string ExistingFile();
  void StepOfMinorTwo();
  void ChangeXattr(const std::string& path, ModelNode* node);
  void CopyOrClone(const std::string& from, const std::string& to);
  void CompareHoles(const std::string& path, const std::string& data);
  pb::SegmentRequest OnOpen(const OpenFile& open);
  void CompareOpen(const OpenFile& open, std::map<const ModelNode*, uint64_t>* inodes);
  void CompareNode(const std::string& path, const ModelNode& node,
                   std::map<const ModelNode*, uint64_t>* inodes);
  void CompareDirectory(const std::string& path, const ModelNode& node,
                        std::map<const ModelNode*, uint64_t>* inodes);

  Shell& shell_;
  Model model_;
  std::vector<OpenFile> opens_;  // one per file; many of them lose their names
  std::mt19937 random_;
  uint32_t sequence_id_ = 0;
};

}  // namespace openefs::metadata
