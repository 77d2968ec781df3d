// Steps through the client records of a group by id. Up to 1,023 guests (guest_table.h) follow
// each client in the table, and the scan seeks past them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "common/shards.h"
#include "metadata/kv/kv.h"
#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// `Rows` is a KvSnapshot or a Transaction.
template <typename Rows>
class ClientScan {
 public:
  // Begins behind that id.
  ClientScan(const Rows* rows, uint64_t after) : rows_(*rows) { SeekBehind(after); }

  bool Valid() const { return it_->Valid(); }
  uint64_t id() const { return DecodeU64(it_->Key().substr(kKeyPrefixBytes)); }
  // The scan stops at the first guest of each client too, so that callers can bound their work in a
  // group that has only guests.
  bool IsAtGuest() const { return IsGuest(id()); }
  pb::ClientRecord Record() const {
    return ParseStored<pb::ClientRecord>(it_->Key(), it_->Value());
  }
  void Next() { IsAtGuest() ? SeekBehind(id()) : it_->Next(); }

 private:
  void SeekBehind(uint64_t client) {
    const uint64_t last = IsShardedClient(client) ? ClientInShard(client, kMaxShards - 1) : client;
    it_ = rows_.Scan(keys::Client(last) + '\0',
                     PrefixEnd(keys::Prefix(keys::kClusterWide, KeyTag::kClient)));
  }

  const Rows& rows_;
  std::unique_ptr<KvIterator> it_;
};

}  // namespace openefs::metadata
