// Limits of open, lock and client state. Reaching one is an error the client sees (EFS answers
// EDQUOT where one of its own is reached, and so do we).
#pragma once

#include <cstddef>
#include <cstdint>

namespace openefs::metadata {

// EFS allows 32,768 open files per client and 8,192 locks. Twice and eight times that leaves room,
// and keeps what one expired client's removal has to write to a few tens of megabytes.
inline constexpr uint32_t kMaxStatesPerClient = 65'536;
inline constexpr uint32_t kMaxLockRangesPerClient = 65'536;

// NFSv4.0: an open-owner is a user or a process of the client, and needs no more than there are
// opens. Those that have nothing open make room for others.
inline constexpr uint32_t kMaxOpenOwnersPerClient = 65'536;

// EFS allows 512. A LOCK may have to look at all ranges of its file, so this bounds its cost.
inline constexpr uint32_t kMaxLockRangesPerFile = 4'096;

// Whoever opens a file and denies others something is compared with all opens of the file. Beyond
// so many nobody is granted a denial any more; opens without one, as those of Linux are, have no
// limit.
inline constexpr uint64_t kMaxOpensBesideDenial = 1'024;

// Linux before 6.7 goes through all delegations of a client when one was revoked.
inline constexpr uint32_t kMaxDelegationsPerClient = 1'000;

// Whoever changes a file recalls all its delegations in one entry. Clients beyond so many open it
// as any other file.
inline constexpr uint32_t kMaxDelegationsPerFile = 256;

// EFS allows 25,000 connections per file system.
inline constexpr uint64_t kMaxClients = 100'000;

// Guests of a group (guest_table.h): enough for 10,000 clients in 1,024 shards, or kMaxClients in
// 128. They take no memory. The limit bounds the store while nobody dismisses them.
inline constexpr uint64_t kMaxGuests = 16'000'000;
// Before kRulesManyGuests they count as clients, and leave room for those of other file systems.
inline constexpr uint64_t kMostClientsForGuests = kMaxClients / 4 * 3;

// Linux keeps one session per server; nconnect and trunking do not add any.
inline constexpr uint32_t kMaxSessionsPerClient = 64;

// Answers of reads are kept beside those of mutations while a slot's record stays below this. With
// it, 25,000 clients, as EFS has them, that fill 64 slots each would need 50 GB; as Linux clients
// are, with one or two slots of some hundred bytes, they need 30 MB. Results of mutations, 64 of
// some hundred bytes at most, are always kept.
inline constexpr size_t kMaxSlotRecordBytes = size_t{32} << 10;

inline constexpr uint32_t kMaxOwnerBytes = 1024;  // NFS4_OPAQUE_LIMIT
// Front-ends put the scope of the export in front of a client's owner: 16 bytes.
inline constexpr uint32_t kMaxClientOwnerBytes = kMaxOwnerBytes + 16;
inline constexpr uint32_t kMaxImplementationBytes = 1024;  // of nii_name, for people to read
inline constexpr uint32_t kMaxAddressBytes = 64;           // of a client's host: IPv6 takes 45

// Records of the service around the file systems.
inline constexpr size_t kMaxRecordKeyBytes = 512;

// Idle slots cost nothing here, but a front-end holds a reply for each.
inline constexpr uint32_t kMaxChannelBytes = (1u << 20) + (64u << 10);

}  // namespace openefs::metadata
