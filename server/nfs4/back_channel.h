// The way back to the client of a session (RFC 8881 2.10.3.1), as far as this front-end has one: a
// connection that the client has bound to it, and a slot whose requests this front-end counts.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "common/mutex.h"
#include "proto/metadata.pb.h"
#include "proto/nfs4.h"
#include "server/nfs4/callback_message.h"
#include "server/rpc/program.h"

namespace openefs::nfs4 {

struct RecalledDelegation {
  uint64_t id = 0;
  pb::Stateid stateid;
  std::string handle;
};

using Callback = std::variant<RecalledDelegation, LockNotice>;

// Any thread.
class BackChannel : public std::enable_shared_from_this<BackChannel> {
 public:
  // After it was called, a client has this long to give a delegation back before it is called once
  // more: the call may have met nothing, because the OPEN's reply was still on its way.
  static constexpr int64_t kAgainMs = 5'000;

  // What CREATE_SESSION has agreed on. Nothing happens the second time. `made_here`: slot 0 is this
  // front-end's; others take one from the metadata (ShareSession).
  void Configure(const pb::ChannelAttributes& attributes, bool made_here);
  // BACKCHANNEL_CTL: from the next call on.
  void SetSecurity(const pb::ChannelAttributes& how);

  // The client has bound this connection to the back channel, in place of the one before. It is up
  // once the client has answered there.
  void Bind(std::weak_ptr<rpc::CallbackPath> path);
  bool up() const;
  // It has no connection, but the client has answered before, or has made the session elsewhere.
  bool awaits_bind() const;
  // Nobody knows how to count the calls any more, and the client has to make a new session
  // (SEQ4_STATUS_BACKCHANNEL_FAULT).
  bool lost() const;

  // Notes a delegation to be recalled, unless that was done lately. True: somebody must begin to
  // take them out with Next, until there is none.
  bool Add(RecalledDelegation recalled, int64_t now_ms);
  bool Add(LockNotice notice);
  bool has_room_for_notice() const;
  // Recalls come first, because writers wait for them.
  std::optional<Callback> Next();
  // The client was not told of it: it may be added again at once.
  void Forget(uint64_t id) ABSL_LOCKS_EXCLUDED(mu_);

  bool has_slot() const;
  void SetSlot(uint32_t slot);

  enum class Outcome {
    kTold,        // the client gives the delegation back, or asks for the lock again
    kRefused,     // it knows nothing of it, or has no time
    kUnanswered,  // the channel is down now
  };
  // One at a time.
  boost::asio::awaitable<Outcome> Call(std::string_view session_id, Callback callback);

 private:
  rpc::Callback CallOf(uint32_t procedure) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsCurrent(const std::weak_ptr<rpc::CallbackPath>& path) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SetUp(const std::weak_ptr<rpc::CallbackPath>& path, bool up) ABSL_LOCKS_EXCLUDED(mu_);
  // What the answer says of the slot. Nothing: try again.
  std::optional<Outcome> Judge(const std::weak_ptr<rpc::CallbackPath>& path,
                               const RecallAnswer& answer) ABSL_LOCKS_EXCLUDED(mu_);

  mutable Mutex mu_;
  pb::ChannelAttributes attributes_ ABSL_GUARDED_BY(mu_);
  bool configured_ ABSL_GUARDED_BY(mu_) = false;
  std::weak_ptr<rpc::CallbackPath> path_ ABSL_GUARDED_BY(mu_);
  bool up_ ABSL_GUARDED_BY(mu_) = false;
  bool may_answer_ ABSL_GUARDED_BY(mu_) = true;
  bool lost_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<uint32_t> slot_ ABSL_GUARDED_BY(mu_);
  uint32_t sequence_id_ ABSL_GUARDED_BY(mu_) = 0;  // of the last call that the client has taken
  std::deque<RecalledDelegation> waiting_ ABSL_GUARDED_BY(mu_);
  std::deque<LockNotice> notices_ ABSL_GUARDED_BY(mu_);
  bool taken_out_ ABSL_GUARDED_BY(mu_) = false;  // somebody goes on until there is none
  absl::flat_hash_map<uint64_t, int64_t> again_ms_ ABSL_GUARDED_BY(mu_);  // by delegation
};

}  // namespace openefs::nfs4
