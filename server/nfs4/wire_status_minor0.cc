// Statuses of NFSv4.0: the table of RFC 7530 13.2.
#include <iterator>

#include "server/nfs4/listed_status.h"
#include "server/nfs4/wire_status.h"

namespace openefs::nfs4 {
namespace {

// Cut to what an FsError can become. NFS4ERR_RESOURCE, which nearly all list, is left out and holds
// for all.
constexpr nfsstat4 kAccess[] = {NFS4ERR_ACCESS, NFS4ERR_INVAL, NFS4ERR_IO, NFS4ERR_NOFILEHANDLE,
                                NFS4ERR_STALE};
constexpr nfsstat4 kClose[] = {NFS4ERR_BAD_SEQID,    NFS4ERR_BAD_STATEID, NFS4ERR_EXPIRED,
                               NFS4ERR_INVAL,        NFS4ERR_ISDIR,       NFS4ERR_LOCKS_HELD,
                               NFS4ERR_NOFILEHANDLE, NFS4ERR_OLD_STATEID, NFS4ERR_STALE,
                               NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kCommit[] = {NFS4ERR_ACCESS, NFS4ERR_INVAL,        NFS4ERR_IO,
                                NFS4ERR_ISDIR,  NFS4ERR_NOFILEHANDLE, NFS4ERR_ROFS,
                                NFS4ERR_STALE,  NFS4ERR_SYMLINK};
constexpr nfsstat4 kCreate[] = {
    NFS4ERR_ACCESS, NFS4ERR_BADNAME, NFS4ERR_BADTYPE,     NFS4ERR_DQUOT,        NFS4ERR_EXIST,
    NFS4ERR_INVAL,  NFS4ERR_IO,      NFS4ERR_NAMETOOLONG, NFS4ERR_NOFILEHANDLE, NFS4ERR_NOSPC,
    NFS4ERR_NOTDIR, NFS4ERR_PERM,    NFS4ERR_ROFS,        NFS4ERR_STALE};
constexpr nfsstat4 kGetattr[] = {NFS4ERR_ACCESS, NFS4ERR_INVAL, NFS4ERR_IO, NFS4ERR_NOFILEHANDLE,
                                 NFS4ERR_STALE};
constexpr nfsstat4 kGetfh[] = {NFS4ERR_NOFILEHANDLE, NFS4ERR_STALE};
constexpr nfsstat4 kLink[] = {
    NFS4ERR_ACCESS, NFS4ERR_BADNAME,      NFS4ERR_DQUOT, NFS4ERR_EXIST,  NFS4ERR_FILE_OPEN,
    NFS4ERR_INVAL,  NFS4ERR_IO,           NFS4ERR_ISDIR, NFS4ERR_MLINK,  NFS4ERR_NAMETOOLONG,
    NFS4ERR_NOENT,  NFS4ERR_NOFILEHANDLE, NFS4ERR_NOSPC, NFS4ERR_NOTDIR, NFS4ERR_NOTSUPP,
    NFS4ERR_ROFS,   NFS4ERR_STALE,        NFS4ERR_XDEV};
constexpr nfsstat4 kLock[] = {NFS4ERR_ACCESS,      NFS4ERR_BAD_RANGE,      NFS4ERR_BAD_SEQID,
                              NFS4ERR_BAD_STATEID, NFS4ERR_DEADLOCK,       NFS4ERR_DENIED,
                              NFS4ERR_EXPIRED,     NFS4ERR_INVAL,          NFS4ERR_ISDIR,
                              NFS4ERR_LOCK_RANGE,  NFS4ERR_NOFILEHANDLE,   NFS4ERR_NO_GRACE,
                              NFS4ERR_OLD_STATEID, NFS4ERR_OPENMODE,       NFS4ERR_RECLAIM_BAD,
                              NFS4ERR_STALE,       NFS4ERR_STALE_CLIENTID, NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kLockt[] = {NFS4ERR_ACCESS,        NFS4ERR_BAD_RANGE,    NFS4ERR_DENIED,
                               NFS4ERR_EXPIRED,       NFS4ERR_INVAL,        NFS4ERR_ISDIR,
                               NFS4ERR_LOCK_RANGE,    NFS4ERR_NOFILEHANDLE, NFS4ERR_STALE,
                               NFS4ERR_STALE_CLIENTID};
constexpr nfsstat4 kLocku[] = {NFS4ERR_ACCESS,      NFS4ERR_BAD_RANGE,  NFS4ERR_BAD_SEQID,
                               NFS4ERR_BAD_STATEID, NFS4ERR_EXPIRED,    NFS4ERR_INVAL,
                               NFS4ERR_ISDIR,       NFS4ERR_LOCK_RANGE, NFS4ERR_NOFILEHANDLE,
                               NFS4ERR_OLD_STATEID, NFS4ERR_STALE,      NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kLookup[] = {
    NFS4ERR_ACCESS, NFS4ERR_BADNAME,      NFS4ERR_INVAL,  NFS4ERR_IO,    NFS4ERR_NAMETOOLONG,
    NFS4ERR_NOENT,  NFS4ERR_NOFILEHANDLE, NFS4ERR_NOTDIR, NFS4ERR_STALE, NFS4ERR_SYMLINK};
constexpr nfsstat4 kLookupp[] = {NFS4ERR_ACCESS,       NFS4ERR_IO,     NFS4ERR_NOENT,
                                 NFS4ERR_NOFILEHANDLE, NFS4ERR_NOTDIR, NFS4ERR_STALE,
                                 NFS4ERR_SYMLINK};
constexpr nfsstat4 kNverify[] = {NFS4ERR_ACCESS, NFS4ERR_INVAL, NFS4ERR_IO, NFS4ERR_NOFILEHANDLE,
                                 NFS4ERR_STALE};
constexpr nfsstat4 kOpen[] = {
    NFS4ERR_ACCESS,      NFS4ERR_BADNAME,        NFS4ERR_BAD_SEQID,    NFS4ERR_BAD_STATEID,
    NFS4ERR_DQUOT,       NFS4ERR_EXIST,          NFS4ERR_EXPIRED,      NFS4ERR_FBIG,
    NFS4ERR_GRACE,       NFS4ERR_INVAL,          NFS4ERR_IO,           NFS4ERR_ISDIR,
    NFS4ERR_NAMETOOLONG, NFS4ERR_NOENT,          NFS4ERR_NOFILEHANDLE, NFS4ERR_NO_GRACE,
    NFS4ERR_NOSPC,       NFS4ERR_NOTDIR,         NFS4ERR_NOTSUPP,      NFS4ERR_OLD_STATEID,
    NFS4ERR_PERM,        NFS4ERR_RECLAIM_BAD,    NFS4ERR_ROFS,         NFS4ERR_SHARE_DENIED,
    NFS4ERR_STALE,       NFS4ERR_STALE_CLIENTID, NFS4ERR_SYMLINK};
constexpr nfsstat4 kOpenConfirm[] = {
    NFS4ERR_BAD_SEQID,    NFS4ERR_BAD_STATEID, NFS4ERR_EXPIRED, NFS4ERR_INVAL,        NFS4ERR_ISDIR,
    NFS4ERR_NOFILEHANDLE, NFS4ERR_OLD_STATEID, NFS4ERR_STALE,   NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kOpenDowngrade[] = {
    NFS4ERR_BAD_SEQID,  NFS4ERR_BAD_STATEID,  NFS4ERR_EXPIRED,     NFS4ERR_INVAL,
    NFS4ERR_LOCKS_HELD, NFS4ERR_NOFILEHANDLE, NFS4ERR_OLD_STATEID, NFS4ERR_ROFS,
    NFS4ERR_STALE,      NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kPutfh[] = {NFS4ERR_STALE};
constexpr nfsstat4 kRead[] = {NFS4ERR_ACCESS,       NFS4ERR_BAD_STATEID,  NFS4ERR_EXPIRED,
                              NFS4ERR_INVAL,        NFS4ERR_IO,           NFS4ERR_ISDIR,
                              NFS4ERR_LOCKED,       NFS4ERR_NOFILEHANDLE, NFS4ERR_OLD_STATEID,
                              NFS4ERR_OPENMODE,     NFS4ERR_STALE,        NFS4ERR_SYMLINK,
                              NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kReaddir[] = {NFS4ERR_ACCESS,   NFS4ERR_BAD_COOKIE,   NFS4ERR_INVAL,
                                 NFS4ERR_IO,       NFS4ERR_NOFILEHANDLE, NFS4ERR_NOTDIR,
                                 NFS4ERR_NOT_SAME, NFS4ERR_STALE};
constexpr nfsstat4 kReadlink[] = {NFS4ERR_ACCESS, NFS4ERR_INVAL,        NFS4ERR_IO,
                                  NFS4ERR_ISDIR,  NFS4ERR_NOFILEHANDLE, NFS4ERR_NOTSUPP,
                                  NFS4ERR_STALE};
constexpr nfsstat4 kReleaseLockowner[] = {NFS4ERR_EXPIRED, NFS4ERR_LOCKS_HELD,
                                          NFS4ERR_STALE_CLIENTID};
constexpr nfsstat4 kRemove[] = {NFS4ERR_ACCESS,   NFS4ERR_BADNAME,      NFS4ERR_FILE_OPEN,
                                NFS4ERR_INVAL,    NFS4ERR_IO,           NFS4ERR_NAMETOOLONG,
                                NFS4ERR_NOENT,    NFS4ERR_NOFILEHANDLE, NFS4ERR_NOTDIR,
                                NFS4ERR_NOTEMPTY, NFS4ERR_ROFS,         NFS4ERR_STALE};
constexpr nfsstat4 kRename[] = {
    NFS4ERR_ACCESS,    NFS4ERR_BADNAME,      NFS4ERR_DQUOT, NFS4ERR_EXIST,
    NFS4ERR_FILE_OPEN, NFS4ERR_INVAL,        NFS4ERR_IO,    NFS4ERR_NAMETOOLONG,
    NFS4ERR_NOENT,     NFS4ERR_NOFILEHANDLE, NFS4ERR_NOSPC, NFS4ERR_NOTDIR,
    NFS4ERR_NOTEMPTY,  NFS4ERR_ROFS,         NFS4ERR_STALE, NFS4ERR_XDEV};
constexpr nfsstat4 kRenew[] = {NFS4ERR_ACCESS, NFS4ERR_EXPIRED, NFS4ERR_STALE_CLIENTID};
constexpr nfsstat4 kRestorefh[] = {NFS4ERR_RESTOREFH, NFS4ERR_STALE};
constexpr nfsstat4 kSavefh[] = {NFS4ERR_NOFILEHANDLE, NFS4ERR_STALE};
constexpr nfsstat4 kSecinfo[] = {NFS4ERR_ACCESS,      NFS4ERR_BADNAME, NFS4ERR_INVAL,
                                 NFS4ERR_NAMETOOLONG, NFS4ERR_NOENT,   NFS4ERR_NOFILEHANDLE,
                                 NFS4ERR_NOTDIR,      NFS4ERR_STALE};
constexpr nfsstat4 kSetattr[] = {
    NFS4ERR_ACCESS, NFS4ERR_BAD_STATEID,  NFS4ERR_DQUOT,    NFS4ERR_EXPIRED, NFS4ERR_FBIG,
    NFS4ERR_INVAL,  NFS4ERR_IO,           NFS4ERR_ISDIR,    NFS4ERR_LOCKED,  NFS4ERR_NOFILEHANDLE,
    NFS4ERR_NOSPC,  NFS4ERR_OLD_STATEID,  NFS4ERR_OPENMODE, NFS4ERR_PERM,    NFS4ERR_ROFS,
    NFS4ERR_STALE,  NFS4ERR_STALE_STATEID};
constexpr nfsstat4 kSetclientid[] = {NFS4ERR_CLID_INUSE, NFS4ERR_INVAL};
constexpr nfsstat4 kSetclientidConfirm[] = {NFS4ERR_CLID_INUSE, NFS4ERR_STALE_CLIENTID};
constexpr nfsstat4 kVerify[] = {NFS4ERR_ACCESS,       NFS4ERR_INVAL,    NFS4ERR_IO,
                                NFS4ERR_NOFILEHANDLE, NFS4ERR_NOT_SAME, NFS4ERR_STALE};
constexpr nfsstat4 kWrite[] = {
    NFS4ERR_ACCESS,  NFS4ERR_BAD_STATEID,  NFS4ERR_DQUOT,    NFS4ERR_EXPIRED, NFS4ERR_FBIG,
    NFS4ERR_INVAL,   NFS4ERR_IO,           NFS4ERR_ISDIR,    NFS4ERR_LOCKED,  NFS4ERR_NOFILEHANDLE,
    NFS4ERR_NOSPC,   NFS4ERR_OLD_STATEID,  NFS4ERR_OPENMODE, NFS4ERR_ROFS,    NFS4ERR_STALE,
    NFS4ERR_SYMLINK, NFS4ERR_STALE_STATEID};

constexpr ListedStatuses kListed[] = {
    {OP_ACCESS, kAccess},
    {OP_CLOSE, kClose},
    {OP_COMMIT, kCommit},
    {OP_CREATE, kCreate},
    {OP_GETATTR, kGetattr},
    {OP_GETFH, kGetfh},
    {OP_LINK, kLink},
    {OP_LOCK, kLock},
    {OP_LOCKT, kLockt},
    {OP_LOCKU, kLocku},
    {OP_LOOKUP, kLookup},
    {OP_LOOKUPP, kLookupp},
    {OP_NVERIFY, kNverify},
    {OP_OPEN, kOpen},
    {OP_OPEN_CONFIRM, kOpenConfirm},
    {OP_OPEN_DOWNGRADE, kOpenDowngrade},
    {OP_PUTFH, kPutfh},
    {OP_PUTPUBFH, {}},
    {OP_PUTROOTFH, {}},
    {OP_READ, kRead},
    {OP_READDIR, kReaddir},
    {OP_READLINK, kReadlink},
    {OP_RELEASE_LOCKOWNER, kReleaseLockowner},
    {OP_REMOVE, kRemove},
    {OP_RENAME, kRename},
    {OP_RENEW, kRenew},
    {OP_RESTOREFH, kRestorefh},
    {OP_SAVEFH, kSavefh},
    {OP_SECINFO, kSecinfo},
    {OP_SETATTR, kSetattr},
    {OP_SETCLIENTID, kSetclientid},
    {OP_SETCLIENTID_CONFIRM, kSetclientidConfirm},
    {OP_VERIFY, kVerify},
    {OP_WRITE, kWrite},
};

constexpr NearestStatus kNearest[] = {
    {NFS4ERR_NOFILEHANDLE, NFS4ERR_RESTOREFH},
    {NFS4ERR_PERM, NFS4ERR_ACCESS},  // REMOVE and RENAME below a sticky directory
    {NFS4ERR_ROFS, NFS4ERR_ACCESS},
    {NFS4ERR_WRONG_TYPE, NFS4ERR_NOTDIR},
    {NFS4ERR_SYMLINK, NFS4ERR_NOTDIR},
    {NFS4ERR_NOTDIR, NFS4ERR_INVAL},
    {NFS4ERR_ISDIR, NFS4ERR_EXIST},  // RENAME of a file over a directory, 16.27.4
    {NFS4ERR_EXIST, NFS4ERR_INVAL},
    {NFS4ERR_SHARE_DENIED, NFS4ERR_LOCKED},
    {NFS4ERR_LOCKED, NFS4ERR_FILE_OPEN},
    {NFS4ERR_NOTSUPP, NFS4ERR_INVAL},
    {NFS4ERR_FBIG, NFS4ERR_INVAL},
    {NFS4ERR_BADNAME, NFS4ERR_INVAL},
    {NFS4ERR_NAMETOOLONG, NFS4ERR_INVAL},
    {NFS4ERR_OPENMODE, NFS4ERR_ACCESS},
    {NFS4ERR_OLD_STATEID, NFS4ERR_BAD_STATEID},
    {NFS4ERR_DELEG_REVOKED, NFS4ERR_BAD_STATEID},
    {NFS4ERR_STALE_STATEID, NFS4ERR_BAD_STATEID},
    {NFS4ERR_EXPIRED, NFS4ERR_STALE_CLIENTID},
    {NFS4ERR_DQUOT, NFS4ERR_RESOURCE},
    {NFS4ERR_NOENT, NFS4ERR_STALE},
};

bool HoldsForAll(nfsstat4 status) {
  return status == NFS4_OK || status == NFS4ERR_DELAY || status == NFS4ERR_RESOURCE ||
         status == NFS4ERR_SERVERFAULT;
}

}  // namespace

nfsstat4 ToMinorZeroStatus(pb::FsError error, nfs_opnum4 operation) {
  nfsstat4 status = error == pb::FS_RESOURCE ? NFS4ERR_RESOURCE : ToWireStatus(error);
  // 16.16.6: whatever is neither a file nor a directory.
  if (operation == OP_OPEN && status == NFS4ERR_WRONG_TYPE) status = NFS4ERR_SYMLINK;
  return ListedStatus(status, operation, kListed, kNearest, HoldsForAll);
}

}  // namespace openefs::nfs4
