@0xd3f0a6c1b2e84957;
# The commands of the log and their results. The client protocol and the snapshots use them too. See docs/internals/wire-format.md.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorumd::kv::schema");

struct Put {
  key @0 :Data;
  value @1 :Data;
  lease @2 :UInt64;
  prevKv @3 :Bool;
  ignoreValue @4 :Bool;
  ignoreLease @5 :Bool;
}

struct DeleteRange {
  key @0 :Data;
  rangeEnd @1 :Data;
  prevKv @2 :Bool;
}

struct Range {
  key @0 :Data;
  rangeEnd @1 :Data;
  limit @2 :UInt64;
  revision @3 :UInt64;
  keysOnly @4 :Bool;
  countOnly @5 :Bool;
  skipCount @6 :Bool;
  target @7 :UInt8;  # 0 key, 1 version, 2 create revision, 3 mod revision, 4 value
  order @8 :UInt8;   # 0 none, 1 ascending, 2 descending
  minModRevision @9 :UInt64;
  maxModRevision @10 :UInt64;
  minCreateRevision @11 :UInt64;
  maxCreateRevision @12 :UInt64;
  pageBytesMax @13 :UInt64;
}

struct Compare {
  key @0 :Data;
  rangeEnd @1 :Data;
  target @2 :UInt8;    # 0 version, 1 create revision, 2 mod revision, 3 value, 4 lease
  relation @3 :UInt8;  # 0 equal, 1 greater, 2 less, 3 not equal
  number @4 :Int64;
  value @5 :Data;
}

struct Operation {
  union {
    put @0 :Put;
    range @1 :Range;
    deleteRange @2 :DeleteRange;
    txn @3 :Txn;
  }
}

struct Txn {
  compares @0 :List(Compare);
  success @1 :List(Operation);
  failure @2 :List(Operation);
}

struct Context {
  # The command's sender and session. No version writes a time.
  principal @0 :Text;  # t and the digest of a token, u and a user's name, or m and an administrator (none: the member)
  session @1 :UInt64;
  sequence @2 :UInt64;
  timeMs @3 :UInt64;  # since 1970, by the clock of the node that accepted the command
  answered @4 :UInt64;  # the client has the answers up to this sequence number
}

struct OpenSession {
  nonce @0 :UInt64;
  idleMsMax @1 :UInt64;
}

struct GrantLease {
  id @0 :UInt64;  # 0: the store chooses one
  ttlS @1 :Int64;
}

struct ExpireLease {
  id @0 :UInt64;
  granted @1 :UInt64;  # index of the entry that granted it
}

struct LeaseCheckpoint {
  id @0 :UInt64;
  granted @1 :UInt64;
  remainingMs @2 :UInt64 = 0xffffffffffffffff;  # the default: all of it
}

struct LeaseQuestion {
  what @0 :UInt8;  # 0 renew, 1 time left, 2 list the leases above id
  id @1 :UInt64;
  keys @2 :Bool;
  after @3 :Data;  # return only keys after this one
}

struct Settings {
  keepRevisions @0 :UInt64;
  historyBytesMax @1 :UInt64;
  quotaBytes @2 :UInt64;  # 0: none
  keepForMs @3 :UInt64;  # 0: none
}

struct Configure {
  values @0 :Settings;
  given @1 :UInt8;    # bits of the fields that are set: 1 keepRevisions, 2 historyBytesMax, 4 quotaBytes, 8 keepForMs
  initial @2 :Bool;   # apply only if there are no settings yet
  strict @3 :Bool;    # in the first settings of a cluster that began with 0.6.0 or later
}

struct Permission {
  type @0 :UInt8;  # 0 read, 1 write, 2 both
  key @1 :Data;
  rangeEnd @2 :Data;
}

struct AuthCommand {
  name @0 :Text;      # the user's, or the role's if the command has no user
  role @1 :Text;      # the role that the user gets or loses
  password @2 :Text;  # hashed
  union {
    enable @3 :Void;
    disable @4 :Void;
    addUser @5 :Void;
    deleteUser @6 :Void;
    setPassword @7 :Void;
    grantRole @8 :Void;
    revokeRole @9 :Void;
    addRole @10 :Void;
    deleteRole @11 :Void;
    grantPermission @12 :Permission;
    revokePermission @13 :Permission;  # its type does not count
    logIn @14 :LogIn;            # only a member proposes it
    noteTokens @15 :List(Data);  # only a member proposes it: digests
  }
}

struct LogIn {
  token @0 :Data;  # a digest
  idleMsMax @1 :UInt64;
}

struct AuthQuestion {
  what @0 :UInt8;  # 0 status, 1 all users, 2 all roles, 3 a user's roles, 4 a role's permissions
  name @1 :Text;
}

struct StandbyReport {
  source @0 :Data;
  sourceRevision @1 :UInt64;
  asOfMs @2 :UInt64;
  reportedMs @3 :UInt64;
  verified @4 :UInt64;
  trouble @5 :UInt8;  # 0 none, 1 not promoted, 2 differs, 3 source restored
  troubleText @6 :Data;
  checkpoint @7 :Data;
}

struct StandbyHead {
  phase @0 :UInt8;    # 0 none, 1 copying, 2 following
  request @1 :UInt8;  # 0 none, 1 promote, 2 abort
  sequence @2 :UInt64;
  copiedTo @3 :Data;
  copiedKeys @4 :UInt32;
  report @5 :StandbyReport;
}

struct StandbyStep {
  after @0 :UInt64 = 0xffffffffffffffff;  # the default: at any sequence
  report @1 :StandbyReport;               # null: the last one stays
  records @2 :List(KeyValue);             # for copyKeys, replay and stage
  union {
    note @3 :Void;
    beginCopy @4 :UInt64;
    copyKeys @5 :Bool;  # they are the last ones
    replay @6 :UInt64;  # through this revision
    stage @7 :Void;
    commit @8 :Void;
    compact @9 :UInt64;
    setLeases @10 :List(GrantLease);
    setAccounts @11 :List(AuthCommand);
    fence @12 :Void;
    open :group {
      isForced @13 :Bool;
      raise @14 :UInt64;
    }
    request :group {
      to @15 :UInt8;
      from @16 :UInt8 = 0xff;  # the default: in place of any
    }
  }
}

struct StandbyAnswer {
  outcome @0 :UInt8;  # 0 applied, 1 outdated, 2 misplaced, 3 differs, 4 lacks a lease
  head @1 :StandbyHead;
  compacted @2 :UInt64;
  keys @3 :UInt64;
}

struct Command {
  union {
    put @0 :Put;
    deleteRange @1 :DeleteRange;
    txn @2 :Txn;
    compact @3 :UInt64;  # the revision
    configure @6 :Configure;
    openSession @7 :OpenSession;
    closeSession @8 :UInt64;
    passTime @9 :UInt64;     # milliseconds; only leaders propose it
    raiseLevel @10 :UInt16;  # only leaders propose it
    grantLease @11 :GrantLease;
    revokeLease @12 :UInt64;
    expireLease @13 :ExpireLease;                   # only leaders propose it
    checkpointLeases @14 :List(LeaseCheckpoint);  # only leaders propose it
    leaseQuestion @15 :LeaseQuestion;               # never in the log
    authCommand @16 :AuthCommand;
    authQuestion @17 :AuthQuestion;                 # never in the log
    standbyStep @19 :StandbyStep;
    standbyQuestion @20 :Void;  # never in the log
  }
  version @4 :UInt16;    # in the log: the lowest version of commands in which everything here is known; a client's is 0
  context @5 :Context;   # null: none
  # Bit 0, for compact: no client asked for it. The other bits: the leader's time in seconds since 2020, or 0.
  # Earlier versions ignore both, and reach the same state.
  remarks @18 :UInt32;
}

struct KeyValue {
  key @0 :Data;
  value @1 :Data;
  createRevision @2 :UInt64;
  modRevision @3 :UInt64;
  version @4 :UInt64;
  lease @5 :UInt64;
}

struct TimeSpan {  # see kv::time_span
  first @0 :UInt64;
  fromS @1 :UInt32;
  untilS @2 :UInt32;
  massDeletion @3 :UInt64;
}

struct PutReply {
  prev @0 :KeyValue;  # null: none
}

struct DeleteRangeReply {
  deleted @0 :UInt64;
  prev @1 :List(KeyValue);
}

struct RangeReply {
  revision @0 :UInt64;
  kvs @1 :List(KeyValue);
  count @2 :UInt64;
  more @3 :Bool;
  digest @4 :UInt32;  # only for a read of that kind
}

struct OperationReply {
  union {
    put @0 :PutReply;
    range @1 :RangeReply;
    deleteRange @2 :DeleteRangeReply;
    txn @3 :TxnReply;
  }
}

struct TxnReply {
  succeeded @0 :Bool;
  responses @1 :List(OperationReply);
}

struct StoreError {
  code @0 :UInt8;
  bound @1 :UInt64;
}

struct GrantLeaseReply {
  id @0 :UInt64;
  ttlS @1 :Int64;  # the granted time
}

struct LeaseAnswer {
  id @0 :UInt64;
  ttlS @1 :Int64;  # left
  grantedTtlS @2 :Int64;
  keys @3 :List(Data);
  leases @4 :List(UInt64);
  more @5 :Bool;
}

struct LogInReply {
  at @0 :UInt64;    # the entry of the log-in
  token @1 :Text;   # for the client; members do not tell it to each other
}

struct AuthAnswer {
  enabled @0 :Bool;
  revision @1 :UInt64;
  names @2 :List(Text);
  permissions @3 :List(Permission);
}

struct Outcome {
  # The result of a command.
  revision @0 :UInt64;
  union {
    put @1 :PutReply;
    deleteRange @2 :DeleteRangeReply;
    txn @3 :TxnReply;
    compact @4 :Void;
    error @5 :StoreError;
    configure @6 :Settings;  # all settings after the command
    openSession @7 :UInt64;
    done @8 :Void;
    grantLease @9 :GrantLeaseReply;
    lease @10 :LeaseAnswer;
    logIn @11 :LogInReply;
    auth @12 :AuthAnswer;
    standby @13 :StandbyAnswer;
  }
}
