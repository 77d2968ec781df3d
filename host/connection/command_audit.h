// Records the running command in the audit log of the cluster that it connects to.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "common/calls/security.h"
#include "control/file_systems/audit/audit_record.h"
#include "host/connection/remarks.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// A record of this process's Unix user and host.
control::AuditRecord NewHostAuditRecord(const std::string& account);

// The process has one, for as long as its command runs.
class CommandAudit {
 public:
  using Connect = std::function<std::unique_ptr<metadata::MetadataClient>()>;

  enum class Kind {
    kUnaudited,
    kChange,
    kRepair,  // may run while the system group cannot commit, so it does not wait for its event
  };
  // Puts the command's name and parameters into the record.
  using Describe = std::function<Kind(control::AuditRecord&)>;

  explicit CommandAudit(Describe describe);
  ~CommandAudit();
  CommandAudit(const CommandAudit&) = delete;
  CommandAudit& operator=(const CommandAudit&) = delete;

  // The first call writes the command's event ahead, if the command changes anything.
  static void OnConnect(const calls::SecurityPtr& security, const Connect& connect);
  void Complete(int exit_code, Remarks& remarks);

 private:
  void Begin(const Connect& connect);

  const Describe describe_;
  std::once_flag begun_;
  std::unique_ptr<metadata::MetadataClient> client_;  // null: the command has no event
  control::AuditRecord record_;
};

}  // namespace openefs
