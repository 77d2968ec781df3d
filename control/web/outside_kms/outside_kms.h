// The data keys of file systems from another KMS than the cluster's own: one that speaks AWS KMS
// (docs/operators/keys.md).
//
// Decrypted data keys stay in memory. A key policy can allow or deny single file systems by their
// encryption context, so one data key of each file system is decrypted again periodically. The
// last answer holds without a time limit: an outage of the KMS must not stop the file systems.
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
#include "control/web/outside_kms/kms_client.h"
#include "metadata/secrets/key_service.h"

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
  void Forget(const std::string& file_system) override ABSL_LOCKS_EXCLUDED(mu_);
  uint64_t version() const override { return version_; }

  // Ends the calls under way. What is known stays known.
  void Stop() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // What the KMS allows or denies as a whole.
  struct Subject {
    std::string file_system;
    std::string master_key;  // ARN
    auto operator<=>(const Subject&) const = default;
  };
  struct DataKey {
    std::string kms;                     // that has made it
    absl::StatusOr<std::string> opened;  // UNAVAILABLE: not yet
    int64_t asked_ms = 0;
  };
  struct KeyRing {
    // Why its data keys are not to be used, as the KMS has said last.
    absl::Status word;
    std::map<std::string, DataKey> data_keys;  // by ciphertext
    int64_t ask_ms = 0;                        // when the KMS is asked again
    // A version was refused that was never opened, perhaps because it is damaged. One that was
    // opened is asked for next, and speaks for the file system.
    bool in_doubt = false;
    // Since when the KMS has not found the key. Unset: its last word was another.
    std::optional<int64_t> missing_since_ms;
  };
  struct Question {
    Subject subject;
    std::string ciphertext;
    std::string kms;  // that has made it
  };

  void Loop();
  std::optional<Question> NextQuestion() ABSL_LOCKS_EXCLUDED(mu_);
  absl::StatusOr<std::string> Ask(const Question& question);
  void Take(const Question& question, absl::StatusOr<std::string> answer) ABSL_LOCKS_EXCLUDED(mu_);
  void TakeWord(const Subject& subject, KeyRing* ring, absl::Status word)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void RefuseAllUnder(const std::string& master_key, const absl::Status& word)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeNotFound(const Subject& subject, KeyRing* ring, int64_t since_ms,
                    const std::string& message) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeSilence(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const KmsSettings settings_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();
  std::atomic<uint64_t> version_ = 0;
  KmsClient client_;  // of the thread

  Mutex mu_;
  CondVar changed_;  // there is something to ask, or to stop for
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::map<Subject, KeyRing> rings_ ABSL_GUARDED_BY(mu_);
  // While the KMS gives no answers that say anything.
  int64_t pause_ms_ ABSL_GUARDED_BY(mu_) = 0;  // between two questions; 0: it does
  int64_t pause_until_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t warned_ms_ ABSL_GUARDED_BY(mu_) = 0;

  std::thread thread_;  // last: it uses the rest
};

}  // namespace openefs::control
