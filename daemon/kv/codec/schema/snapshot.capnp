@0xa7d2e9f1c3b60584;
# The sections of a snapshot file: SnapshotHeader, SnapshotLeases, SnapshotSessions, then SnapshotRecords. See docs/disk-format.md.
using Cxx = import "/capnp/c++.capnp";
using Shared = import "command.capnp";
$Cxx.namespace("quorumd::kv::schema");

struct SnapshotHeader {
  applied @0 :UInt64;
  current @1 :UInt64;
  compacted @2 :UInt64;
  contentHash @3 :UInt64;
  level @4 :UInt16;
  timeMs @5 :UInt64;
  compactedUnasked @6 :UInt64;  # `compacted` minus the last revision that a client has compacted
  hasFloorDeletions @7 :Bool;   # the records have all tombstones of the revision `compacted`
  strict @8 :Bool;              # see Configure
}

# SnapshotHeader with further fields. A state without them keeps the shorter struct, because HotStuff members of
# charter level 8 compare its bytes.
struct SnapshotHeaderWithTimelines {
  applied @0 :UInt64;
  current @1 :UInt64;
  compacted @2 :UInt64;
  contentHash @3 :UInt64;
  level @4 :UInt16;
  timeMs @5 :UInt64;
  compactedUnasked @6 :UInt64;
  hasFloorDeletions @7 :Bool;
  strict @8 :Bool;
  timelines @9 :List(SnapshotTimeline);  # oldest first
  times @10 :List(Shared.TimeSpan);
}

struct SnapshotTimeline {
  id @0 :UInt64;  # 0: unknown
  first @1 :UInt64;
}

struct SnapshotAnswer {
  sequence @0 :UInt64;
  after @1 :UInt64;
  kept @2 :UInt8;  # 0 a put without its previous version, 1 too large to be kept, 2 see outcome
  outcome @3 :Shared.Outcome;
}

struct SnapshotSession {
  id @0 :UInt64;
  idleMsMax @1 :UInt64;
  usedMs @2 :UInt64;
  answered @3 :UInt64;
  answers @4 :List(SnapshotAnswer);
  user @5 :UInt64;  # the entry that added the user whose session it is; 0: none was needed
}

struct SnapshotUser {
  name @0 :Text;
  password @1 :Text;  # hashed
  added @2 :UInt64;        # by the entry of this index
  passwordSet @3 :UInt64;  # likewise
}

struct SnapshotGrant {
  user @0 :Text;
  role @1 :Text;
}

struct SnapshotPermission {
  role @0 :Text;
  permission @1 :Shared.Permission;
}

struct SnapshotToken {
  digest @0 :Data;
  user @1 :UInt64;  # the entry that added the user
  made @2 :UInt64;  # the entry of the log-in
  idleMsMax @3 :UInt64;
  usedMs @4 :UInt64;
}

struct SnapshotAccount {
  revision @0 :UInt64;  # with `enabled`: counts the changes of users, roles and permissions
  union {
    enabled @1 :Bool;
    user @2 :SnapshotUser;
    role @3 :Text;
    grant @4 :SnapshotGrant;
    permission @5 :SnapshotPermission;
    token @6 :SnapshotToken;
  }
}

struct SnapshotAccounts {
  items @0 :List(SnapshotAccount);
}

struct SnapshotLease {
  id @0 :UInt64;
  ttlS @1 :Int64;
  granted @2 :UInt64;
  remainingMs @3 :UInt64 = 0xffffffffffffffff;  # the default: all of it
}

struct SnapshotLeases {
  leases @0 :List(SnapshotLease);
}

# The first one has the head, and each further one has a staged part.
struct SnapshotStandby {
  head @0 :Shared.StandbyHead;
  staged @1 :List(Shared.KeyValue);
}

struct SnapshotRecord {
  key @0 :Data;
  value @1 :Data;
  createRevision @2 :UInt64;
  modRevision @3 :UInt64;
  sub @4 :UInt32;
  version @5 :UInt64;
  lease @6 :UInt64;
  base @7 :UInt32;  # in SnapshotPackedRecords: `value` is a delta against that base, counted from 1; 0: it is whole
}

# SnapshotRecords with the bases of its packed values.
struct SnapshotPackedRecords {
  records @0 :List(SnapshotRecord);
  floorDeletions @1 :List(SnapshotRecord);
  bases @2 :List(Data);
}

struct SnapshotRecords {
  records @0 :List(SnapshotRecord);
  floorDeletions @1 :List(SnapshotRecord);  # tombstones of the compacted revision, which earlier versions must not see
}
