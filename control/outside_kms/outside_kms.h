// The data keys of file systems from another KMS than the cluster's own: one that speaks AWS KMS
// (docs/kms.md).
//
// Data keys that it has decrypted stay in memory. It is asked again and again whether each master
// key may still be used, by having it decrypt one of that key's data keys. What it said last holds
// until it says something else: without a limit, for a KMS that is away must not take the file
// systems with it.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/config/kms_settings.h"
#include "common/mutex.h"
#include "common/stop_signal.h"
#include "control/outside_kms/kms_client.h"
#include "metadata/client/key_service.h"

namespace openefs::control {

class OutsideKms final : public metadata::KeyService {
 public:
  explicit OutsideKms(KmsSettings settings);
  ~OutsideKms() override;

  // `master_key` is an id, ARN or alias there; empty: the one of the settings.
  absl::Status AddDataKey(const std::string& master_key, pb::EfsFileSystem* file_system) override;
  // The KMS is asked in the background. Until it has answered for the first time: UNAVAILABLE.
  absl::StatusOr<std::string> OpenDataKey(const pb::EfsFileSystem& file_system,
                                          int version) override ABSL_LOCKS_EXCLUDED(mu_);
  uint64_t version() const override { return version_; }

  // Ends the calls under way. What is known stays known.
  void Stop() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // The same text in the record of another file system is another one: it does not open there.
  struct Encrypted {
    std::string file_system;
    std::string bytes;
    auto operator<=>(const Encrypted&) const = default;
  };
  struct DataKey {
    std::string kms;                     // that has made it
    absl::StatusOr<std::string> opened;  // UNAVAILABLE: not yet
    int64_t asked_ms = 0;
  };
  struct MasterKey {
    // Why its data keys are not to be used, as the KMS has said last.
    absl::Status word;
    std::map<Encrypted, DataKey> data_keys;
    int64_t ask_ms = 0;  // when the KMS is asked again
    // A data key was refused that was never opened, perhaps by a policy about its file system
    // alone. One that was opened is asked for next, and speaks for the master key.
    bool in_doubt = false;
  };
  struct Question {
    std::string master_key;
    Encrypted data_key;
    std::string kms;  // that has made it
  };

  void Loop();
  std::optional<Question> NextQuestion() ABSL_LOCKS_EXCLUDED(mu_);
  absl::StatusOr<std::string> Ask(const Question& question);
  void Take(const Question& question, absl::StatusOr<std::string> answer) ABSL_LOCKS_EXCLUDED(mu_);
  void TakeWord(const std::string& name, MasterKey* key, absl::Status word)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeSilence(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const KmsSettings settings_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();
  std::atomic<uint64_t> version_ = 0;
  KmsClient client_;  // of the thread

  Mutex mu_;
  CondVar changed_;  // there is something to ask, or to stop for
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::map<std::string, MasterKey> master_keys_ ABSL_GUARDED_BY(mu_);  // by ARN
  // While the KMS gives no answers that say anything.
  int64_t pause_ms_ ABSL_GUARDED_BY(mu_) = 0;  // between two questions; 0: it does
  int64_t pause_until_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t warned_ms_ ABSL_GUARDED_BY(mu_) = 0;

  std::thread thread_;  // last: it uses the rest
};

}  // namespace openefs::control
