#include "control/cluster/enrolment/revocation.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/crc32c.h"
#include "common/files.h"
#include "common/log.h"
#include "control/cluster/enrolment/certificate_file.h"
#include "control/core/records/draft.h"
#include "proto/enrolment_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kSaveRevocationsMs = 1'000;

// The file has three lines: the cluster's id, the nodes, and a checksum of both.
std::string RevocationPath(const std::string& certificate_file) {
  return certificate_file + ".revoked";
}

std::string RevocationChecksum(const std::string& cluster, const std::string& nodes) {
  return absl::StrCat(Crc32c(nodes, Crc32c(cluster)));
}

absl::StatusOr<calls::NodeNames> ParseRevocationFile(const std::string& text,
                                                     const std::string& cluster_id) {
  const std::vector<std::string> lines = absl::StrSplit(absl::StripPrefix(text, "\xef\xbb\xbf"),
                                                        absl::ByAnyChar("\r\n"), absl::SkipEmpty());
  if (lines.size() != 3 || lines[2] != RevocationChecksum(lines[0], lines[1])) {
    return absl::DataLossError("checksum mismatch");
  }
  // A host that has moved to another cluster meets the same node ids there.
  if (lines[0] != absl::BytesToHexString(cluster_id)) return calls::NodeNames();
  return calls::ParseNodeNames(lines[1]);
}

absl::StatusOr<calls::NodeNames> ParseRevocationRecord(const std::string& value) {
  absl::StatusOr<calls::NodeNames> nodes = calls::ParseNodeNames(value);
  if (nodes.ok()) return nodes;
  return absl::DataLossError("the cluster's list of revoked certificates is damaged");
}

}  // namespace

absl::StatusOr<calls::NodeNames> ReadRevokedNodes(metadata::RecordStore& records) {
  const absl::StatusOr<metadata::Record> record = records.Read(enrolment_keys::RevokedNodes());
  if (!record.ok()) return record.status();
  return ParseRevocationRecord(record->value);
}

absl::Status RevokeNodes(metadata::RecordStore& records, const calls::NodeNames& nodes) {
  absl::StatusOr<calls::NodeNames> all;
  const absl::Status decided = Decide(records, [&](Draft& draft) {
    all = ParseRevocationRecord(draft.FindText(enrolment_keys::RevokedNodes()));
    if (!all.ok()) return false;
    all->insert(nodes.begin(), nodes.end());
    draft.PutText(enrolment_keys::RevokedNodes(), calls::FormatNodeNames(*all));
    return true;
  });
  return decided.ok() ? all.status() : decided;
}

std::unique_ptr<metadata::RecordWatcher> WatchRevokedNodes(metadata::MetadataClient* client,
                                                           calls::SecurityPtr security) {
  auto apply = [security = std::move(security)](const std::vector<metadata::Record>& changed) {
    for (const metadata::Record& record : changed) {
      const absl::StatusOr<calls::NodeNames> nodes = ParseRevocationRecord(record.value);
      if (nodes.ok()) {
        security->revocations().Add(*nodes);
      } else {
        Log(LogLevel::kError, "control.revocations_damaged", {{"record", record.key}});
      }
    }
  };
  return std::make_unique<metadata::RecordWatcher>(
      client, std::vector{enrolment_keys::RevokedNodes()}, std::move(apply));
}

absl::Status LoadRevocations(const std::string& certificate_file, const calls::Security& security) {
  const std::string path = RevocationPath(certificate_file);
  const absl::StatusOr<std::string> text = ReadSmallFile(path);
  if (absl::IsNotFound(text.status())) return absl::OkStatus();
  const absl::StatusOr<calls::NodeNames> nodes =
      text.ok() ? ParseRevocationFile(*text, security.self().cluster_id) : text.status();
  if (!nodes.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        path, ": cannot read the list of revoked certificates (", nodes.status().message(),
        "): replace it with the .revoked file of any other role"));
  }
  security.revocations().Add(*nodes);
  return absl::OkStatus();
}

RevocationSaver::RevocationSaver(const std::string& certificate_file, calls::SecurityPtr security)
    : path_(RevocationPath(certificate_file)),
      security_(std::move(security)),
      saved_nodes_(security_->revocations().nodes().size()) {
  worker_.StartEvery("revocations", kSaveRevocationsMs, [this] { SaveIfChanged(); });
}

RevocationSaver::~RevocationSaver() {
  worker_.Stop();
  SaveIfChanged();
}

void RevocationSaver::SaveIfChanged() {
  const calls::NodeNames nodes = security_->revocations().nodes();
  if (nodes.size() == saved_nodes_) return;
  const std::string cluster = absl::BytesToHexString(security_->self().cluster_id);
  const std::string names = calls::FormatNodeNames(nodes);
  const absl::Status saved = WriteCertificateFile(
      path_, absl::StrCat(cluster, "\n", names, "\n", RevocationChecksum(cluster, names), "\n"));
  if (saved.ok()) {
    saved_nodes_ = nodes.size();
    Log(LogLevel::kInfo, "control.revocations_saved", {{"nodes", saved_nodes_}});
  } else if (!failing_) {
    Log(LogLevel::kError, "control.revocations_not_saved", {{"why", saved.ToString()}});
  }
  failing_ = !saved.ok();
}

}  // namespace openefs::control
