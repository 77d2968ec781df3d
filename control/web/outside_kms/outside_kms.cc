#include "control/web/outside_kms/outside_kms.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/crypto/stream_cipher.h"
#include "common/log.h"
#include "control/web/http/json_text.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

// Between two questions to a KMS that does not answer: twice as long each time.
constexpr int64_t kFirstPauseMs = 500;
constexpr int64_t kLongestPauseMs = 5'000;
constexpr int64_t kWarnAgainMs = 60'000;

int64_t NowMs() { return SystemClock::Get()->MonotonicMs(); }

// As Amazon EFS names the file system, so that policies of keys and records of their use say the
// same: https://docs.aws.amazon.com/kms/latest/developerguide/services-efs.html
json::object ContextOf(const std::string& file_system) {
  return {{"aws:elasticfilesystem:filesystem:id", file_system}};
}

// Empty: there is no such member, or it is no base64.
std::string BytesIn(const json::object& answer, const char* name) {
  std::string bytes;
  absl::Base64Unescape(TextIn(answer, name), &bytes);
  return bytes;
}

bool IsOpened(const absl::StatusOr<std::string>& key) { return !absl::IsUnavailable(key.status()); }

bool IsAboutKeyState(const std::string& error) {
  return error == "DisabledException" || error == "KMSInvalidStateException";
}

}  // namespace

OutsideKms::OutsideKms(KmsSettings settings)
    : settings_(std::move(settings)), client_(settings_, signal_), thread_([this] { Loop(); }) {}

OutsideKms::~OutsideKms() {
  Stop();
  thread_.join();
}

void OutsideKms::Stop() {
  signal_->Stop();
  MutexLock lock(mu_);
  stopping_ = true;
  changed_.SignalAll();
}

absl::Status OutsideKms::AddDataKey(const std::string& master_key, pb::EfsFileSystem* file_system) {
  KmsClient client(settings_, signal_);
  const absl::StatusOr<json::object> made =
      client.Call("GenerateDataKey", {{"KeyId", master_key.empty() ? settings_.key : master_key},
                                      {"KeySpec", "AES_256"},
                                      {"EncryptionContext", ContextOf(file_system->id())}});
  if (absl::IsUnavailable(made.status())) {
    return absl::UnavailableError(absl::StrCat("The KMS at ", settings_.endpoint,
                                               " returned no key: ", made.status().message()));
  }
  if (!made.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the KMS at ", settings_.endpoint, " says ", made.status().message()));
  }
  const std::string arn = TextIn(*made, "KeyId");
  const std::string encrypted = BytesIn(*made, "CiphertextBlob");
  if (arn.empty() || encrypted.empty()) {
    return absl::UnavailableError(
        absl::StrCat("The server at ", settings_.endpoint, " is not a KMS."));
  }
  file_system->set_kms(settings_.endpoint);
  file_system->set_master_key(arn);
  file_system->add_data_keys(encrypted);
  return absl::OkStatus();
}

absl::StatusOr<std::string> OutsideKms::OpenDataKey(const pb::EfsFileSystem& file_system,
                                                    int version) {
  MutexLock lock(mu_);
  KeyRing& ring = rings_[{file_system.id(), file_system.master_key()}];
  const auto [key, is_new] = ring.data_keys.try_emplace(
      file_system.data_keys(version),
      DataKey{file_system.kms(),
              absl::UnavailableError(
                  absl::StrCat("the KMS at ", settings_.endpoint, " is being asked for its key"))});
  if (is_new) {
    ring.ask_ms = 0;
    changed_.SignalAll();
  }
  return ring.word.ok() ? key->second.opened : ring.word;
}

void OutsideKms::Forget(const std::string& file_system) {
  MutexLock lock(mu_);
  std::erase_if(rings_, [&](const auto& each) { return each.first.file_system == file_system; });
}

void OutsideKms::Loop() {
  while (!signal_->Stopped()) {
    const std::optional<Question> question = NextQuestion();
    if (question) Take(*question, Ask(*question));
  }
}

// Nothing: something has changed while it waited for the time of the next one.
std::optional<OutsideKms::Question> OutsideKms::NextQuestion() {
  MutexLock lock(mu_);
  const auto next = std::min_element(
      rings_.begin(), rings_.end(),
      [](const auto& a, const auto& b) { return a.second.ask_ms < b.second.ask_ms; });
  const bool has_one = next != rings_.end();
  const int64_t wait_ms =
      has_one ? std::max(next->second.ask_ms, pause_until_ms_) - NowMs() : kWarnAgainMs;
  if (stopping_) return std::nullopt;
  if (wait_ms > 0) {
    changed_.WaitForMs(mu_, wait_ms);
    return std::nullopt;
  }
  // Those that are not known yet come first, each in its turn, unless the permission is in doubt. A
  // damaged one tells nothing of that, and comes last.
  const auto rank = [&](const DataKey& key) -> std::pair<int, int64_t> {
    if (key.opened.ok()) return {next->second.in_doubt ? 0 : 2, 0};
    return {IsOpened(key.opened) ? 3 : 1, key.asked_ms};
  };
  const auto& keys = next->second.data_keys;
  const auto key = std::min_element(keys.begin(), keys.end(), [&](const auto& a, const auto& b) {
    return rank(a.second) < rank(b.second);
  });
  return Question{next->first, key->first, key->second.kms};
}

// The codes are those of KmsClient::Call.
absl::StatusOr<std::string> OutsideKms::Ask(const Question& question) {
  absl::StatusOr<json::object> answer =
      client_.Call("Decrypt", {{"CiphertextBlob", absl::Base64Escape(question.ciphertext)},
                               {"KeyId", question.subject.master_key},
                               {"EncryptionContext", ContextOf(question.subject.file_system)}});
  if (answer.ok()) {
    std::string key = BytesIn(*answer, "Plaintext");
    if (key.size() == StreamCipher::kKeyBytes) return key;
    return absl::UnavailableError("the response contains no key");
  }
  // A KMS may say so of a ciphertext whose key is gone, too.
  if (const std::string error = KmsErrorOf(answer.status());
      error == "AccessDeniedException" || error == "AccessDenied") {
    const auto described = client_.Call("DescribeKey", {{"KeyId", question.subject.master_key}});
    if (absl::IsNotFound(described.status())) answer = described.status();
  }
  // Only the KMS that has made a key knows that it is gone. Another may have been configured by
  // mistake.
  const bool is_lost = absl::IsNotFound(answer.status()) || absl::IsDataLoss(answer.status());
  if (!is_lost || question.kms == settings_.endpoint) return answer.status();
  return absl::FailedPreconditionError(
      absl::StrCat(answer.status().message(), " (the key was created at ", question.kms, ")"));
}

void OutsideKms::Take(const Question& question, absl::StatusOr<std::string> answer) {
  const std::string where = absl::StrCat("the KMS at ", settings_.endpoint);
  const std::string message(answer.status().message());
  const std::string error = KmsErrorOf(answer.status());
  MutexLock lock(mu_);
  const auto found = rings_.find(question.subject);
  // The file system may have been forgotten while the KMS was asked.
  if (found == rings_.end() || !found->second.data_keys.contains(question.ciphertext)) return;
  KeyRing& ring = found->second;
  DataKey& key = ring.data_keys.at(question.ciphertext);
  key.asked_ms = NowMs();
  ring.ask_ms = key.asked_ms + settings_.check_seconds * 1'000;
  // What was opened once was not damaged: such an answer is the KMS's own trouble.
  if (key.opened.ok() && absl::IsDataLoss(answer.status())) {
    answer = absl::UnavailableError(message);
  }
  const auto any_key = [&](const auto& holds) {
    return std::any_of(ring.data_keys.begin(), ring.data_keys.end(),
                       [&](const auto& each) { return holds(each.second); });
  };
  const std::optional<int64_t> missing_since_ms = ring.missing_since_ms;
  if (!absl::IsUnavailable(answer.status())) ring.missing_since_ms.reset();
  const bool was_in_doubt = std::exchange(ring.in_doubt, false);
  switch (answer.status().code()) {
    case absl::StatusCode::kFailedPrecondition:
      answer = absl::UnavailableError(absl::StrCat(where, " refuses its key: ", message));
      if (key.opened.ok() && IsAboutKeyState(error)) {
        RefuseAllUnder(question.subject.master_key, answer.status());
      }
      ring.in_doubt =
          !key.opened.ok() && any_key([](const DataKey& other) { return other.opened.ok(); });
      if (!ring.in_doubt) return TakeWord(question.subject, &ring, answer.status());
      key.opened = std::move(answer);
      ring.ask_ms = key.asked_ms;
      return;
    case absl::StatusCode::kNotFound:
      // A key that was refused until now has been waiting for its deletion.
      return TakeNotFound(question.subject, &ring,
                          missing_since_ms.value_or(ring.word.ok() ? key.asked_ms : INT64_MIN / 2),
                          message);
    case absl::StatusCode::kDataLoss:
      answer = absl::DataLossError(absl::StrCat("its data key is damaged: ", message));
      break;
    case absl::StatusCode::kOk:
      break;
    default:
      if (!IsOpened(key.opened)) {
        key.opened =
            absl::UnavailableError(absl::StrCat(where, " did not return its key: ", message));
      }
      ring.ask_ms = key.asked_ms;
      return TakeSilence(answer.status());
  }
  if (!IsOpened(key.opened)) ++version_;
  key.opened = std::move(answer);
  // What has just been refused waits for the next check.
  const bool more = any_key([&](const DataKey& other) {
    return !IsOpened(other.opened) && (!was_in_doubt || other.asked_ms == 0);
  });
  if (more) ring.ask_ms = key.asked_ms;
  // A damaged version does not lift the refusal of versions that were opened.
  const bool keeps_word =
      !key.opened.ok() && any_key([](const DataKey& other) { return other.opened.ok(); });
  TakeWord(question.subject, &ring, keeps_word ? ring.word : absl::OkStatus());
}

// AWS KMS is eventually consistent, and may not find a new key for some minutes. Meanwhile clients
// wait, as for a disabled key, instead of getting errors.
void OutsideKms::TakeNotFound(const Subject& subject, KeyRing* ring, int64_t since_ms,
                              const std::string& message) {
  constexpr int64_t kChecksUntilDeleted = 10;
  const std::string where = absl::StrCat("the KMS at ", settings_.endpoint);
  ring->missing_since_ms = since_ms;
  if (NowMs() - since_ms >= kChecksUntilDeleted * settings_.check_seconds * 1'000) {
    return TakeWord(subject, ring,
                    absl::DataLossError(absl::StrCat(where, " has deleted its key: ", message)));
  }
  const int64_t pause_ms = std::clamp(NowMs() - since_ms, kFirstPauseMs, kLongestPauseMs);
  ring->ask_ms = std::min(ring->ask_ms, NowMs() + pause_ms);
  TakeWord(subject, ring,
           absl::UnavailableError(absl::StrCat(where, " does not find its key: ", message)));
}

// A disabled key stops all of its file systems at once, however long their own checks are queued.
// Each resumes only after its own check.
void OutsideKms::RefuseAllUnder(const std::string& master_key, const absl::Status& word) {
  for (auto& [subject, ring] : rings_) {
    if (subject.master_key == master_key && ring.word.ok()) TakeWord(subject, &ring, word);
  }
}

void OutsideKms::TakeWord(const Subject& subject, KeyRing* ring, absl::Status word) {
  if (std::exchange(pause_ms_, 0) != 0) {
    Log(LogLevel::kInfo, "control.kms_answers", {{"kms", settings_.endpoint}});
  }
  if (word == ring->word) return;
  if (word.ok()) {
    Log(LogLevel::kInfo, "control.kms_key_is_back",
        {{"key", subject.master_key}, {"file_system", subject.file_system}});
  } else {
    Log(LogLevel::kWarning, "control.kms_key_refused",
        {{"key", subject.master_key},
         {"file_system", subject.file_system},
         {"reason", std::string(word.message())}});
  }
  ring->word = std::move(word);
  ++version_;
}

void OutsideKms::TakeSilence(const absl::Status& why) {
  const int64_t now_ms = NowMs();
  const bool is_news = pause_ms_ == 0;
  pause_ms_ = is_news ? kFirstPauseMs : std::min(2 * pause_ms_, kLongestPauseMs);
  pause_until_ms_ = now_ms + pause_ms_;
  if (stopping_ || (!is_news && now_ms - warned_ms_ < kWarnAgainMs)) return;
  warned_ms_ = now_ms;
  Log(LogLevel::kWarning, "control.kms_silent",
      {{"kms", settings_.endpoint},
       {"error", std::string(why.message())},
       {"meanwhile", "cached keys stay in use; requests for other keys wait"}});
}

}  // namespace openefs::control
