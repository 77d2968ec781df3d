#include "server/nfs4/refused_mounts.h"

#include <algorithm>
#include <utility>

#include "common/text.h"

namespace openefs::nfs4 {

void RefusedMounts::Note(const std::string& client, const std::string& file_system,
                         const std::string& reason, const std::string& remedy) {
  Known latest{.refusal = {}, .noted_ms = clock_->MonotonicMs()};
  latest.refusal.set_client(client);
  latest.refusal.set_file_system(file_system);
  latest.refusal.set_reason(ToValidUtf8(reason, kMaxReasonBytes));
  latest.refusal.set_remedy(remedy);
  MutexLock lock(mu_);
  Erase(client, file_system);
  known_.push_back(std::move(latest));
  if (known_.size() <= kMaxRefusals) return;
  // Scanners are refused all day, and have no remedy. They must not push out admitted hosts.
  const auto stranger = std::ranges::find_if(
      known_, [](const Known& known) { return known.refusal.remedy().empty(); });
  known_.erase(stranger == known_.end() ? known_.begin() : stranger);
}

void RefusedMounts::Forget(const std::string& client, const std::string& file_system) {
  MutexLock lock(mu_);
  Erase(client, file_system);
}

void RefusedMounts::Erase(const std::string& client, const std::string& file_system) {
  std::erase_if(known_, [&](const Known& known) {
    return known.refusal.client() == client && known.refusal.file_system() == file_system;
  });
}

void RefusedMounts::Tell(pb::FrontEnd* front_end) const {
  MutexLock lock(mu_);
  const int64_t now_ms = clock_->MonotonicMs();
  for (const Known& known : known_) {
    const int64_t age_ms = now_ms - known.noted_ms;
    if (age_ms > kForgetMs) continue;
    pb::RefusedMount* const told = front_end->add_refused_mounts();
    *told = known.refusal;
    told->set_seconds_ago(static_cast<uint32_t>(age_ms / 1'000));
  }
}

}  // namespace openefs::nfs4
