@0xb8a94f6e0d1c7523;
# The stream between two members: a sequence of PeerMessage, the first each way a Hello.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorumd::wire::schema");

struct Member {
  id @0 :UInt64;
  name @1 :Text;
  address @2 :Text;
  witness @3 :Bool;
}

struct Hello {
  versionMin @0 :UInt16;
  versionMax @1 :UInt16;
  cluster @2 :UInt64;
  clusterName @3 :Text;
  id @4 :UInt64;
  name @5 :Text;
  incarnation @6 :UInt64;
  boot @7 :UInt64;
  expected @8 :UInt64;
  clientAddress @9 :Text;
  software @10 :Text;
  features @11 :UInt64;
  members @12 :List(Member);
  membersIndex @13 :UInt64;  # index of the change of members that defined them; 0: the configuration file
  clientUrls @14 :Text;  # for etcd's API, with commas between them
  admission @15 :Admission;  # in the answer to a node that joins
  directories @16 :List(Directory);  # all that the sender's applied log has recorded, or none
  foundingName @17 :Text;  # the cluster that the sender's flags would begin in an empty directory; empty: not known
}

struct Directory {
  member @0 :UInt64;  # 0: the directory is void
  incarnation @1 :UInt64;
}

struct Admission {
  id @0 :UInt64;  # the new member's. With a refusal: that of one that started before, or 0
  term @1 :UInt64;
  roster @2 :Data;
  refusal @3 :Text;
  fromLeader @4 :Bool;
}

struct Goodbye {
  cause @0 :UInt8;  # 0 error, 1 refused, 2 duplicate, 3 stopping
  reason @1 :Text;
  removedAt @2 :UInt64;  # for refused: index of the change that removed the receiver
  split @3 :Bool;  # for refused: the two nodes have different histories
}

struct Heartbeat {
  group @0 :UInt64;
  term @1 :UInt64;
  commit @2 :UInt64;
  round @3 :UInt64;
  sentUs @4 :UInt64;
  withinUs @5 :UInt32;  # the next heartbeat leaves within this time; 0: no promise
  notice @6 :Bool;      # it only tells of a commit, and needs no answer
}

struct HeartbeatResponse {
  group @0 :UInt64;
  term @1 :UInt64;
  round @2 :UInt64;
  sentUs @3 :UInt64;
  promiseUs @4 :UInt32;
  patienceUs @5 :UInt32;  # the patience that the sender wants to use; 0: it needs no faster heartbeats
}

struct VoteRequest {
  group @0 :UInt64;
  term @1 :UInt64;
  lastIndex @2 :UInt64;
  lastTerm @3 :UInt64;
  preVote @4 :Bool;
  transfer @5 :Bool;
}

struct VoteResponse {
  group @0 :UInt64;
  term @1 :UInt64;
  preVote @2 :Bool;
  granted @3 :Bool;
}

struct AppendRequest {
  group @0 :UInt64;
  term @1 :UInt64;
  prevIndex @2 :UInt64;
  prevTerm @3 :UInt64;
  commit @4 :UInt64;
  round @5 :UInt64;
  count @6 :UInt32;
  entries @7 :Data;  # portable entries, in order
  notice @8 :Bool;  # it only tells of a commit, and needs no acknowledgement
}

struct AppendResponse {
  group @0 :UInt64;
  term @1 :UInt64;
  accepted @2 :Bool;
  match @3 :UInt64;
  rejected @4 :UInt64;
  conflictTerm @5 :UInt64;
  conflictIndex @6 :UInt64;
  round @7 :UInt64;
  heldUs @8 :UInt32;
}

struct SnapshotMark {
  index @0 :UInt64;
  term @1 :UInt64;
  voters @2 :List(UInt64);
  outgoing @3 :List(UInt64);
  learners @4 :List(UInt64);
}

struct InstallSnapshot {
  group @0 :UInt64;
  term @1 :UInt64;
  mark @2 :SnapshotMark;
}

struct TimeoutNow {
  group @0 :UInt64;
  term @1 :UInt64;
}

struct ReadIndexRequest {
  group @0 :UInt64;
  term @1 :UInt64;
  boot @2 :UInt64;
  sequence @3 :UInt64;
}

struct ReadIndexResponse {
  group @0 :UInt64;
  term @1 :UInt64;
  boot @2 :UInt64;
  sequence @3 :UInt64;
  ok @4 :Bool;
  index @5 :UInt64;
  indexTerm @6 :UInt64;  # term of the entry there; 0: unknown
}

struct ForwardRequest {
  id @0 :UInt64;
  group @1 :UInt64;
  remainingMs @2 :UInt32;
  checksum @3 :UInt32;  # CRC-32C of the command
  command @4 :Data;     # an encoded Command
  bulk @5 :Bool;  # from a client that yields to others
}

struct ForwardReply {
  id @0 :UInt64;
  error @1 :UInt8;
  text @2 :Text;
  result @3 :Data;  # an encoded Outcome
  applied @4 :UInt64;  # the index that the leader had applied when it answered; 0: unknown
  appliedTerm @5 :UInt64;  # term of that entry
}

struct SnapshotChunk {
  group @0 :UInt64;
  term @1 :UInt64;
  mark @2 :SnapshotMark;
  transfer @3 :UInt64;
  offset @4 :UInt64;
  totalBytes @5 :UInt64;
  last @6 :Bool;
  bytes @7 :Data;
  packed @8 :Data;  # instead of bytes, if the receiver has the feature: a zstd frame
  packedOf @9 :UInt32;  # its uncompressed size
  leader @10 :UInt64;  # leader of the term; 0: the sender
  knownBytes @11 :UInt64;  # bytes of the file that are not sent; then bytes contains the headers of their blocks
}

struct SnapshotKnown {
  group @0 :UInt64;
  transfer @1 :UInt64;
  blocks @2 :List(UInt64);  # headers of blocks that the receiver has
}

struct SnapshotCredit {
  group @0 :UInt64;
  transfer @1 :UInt64;
  offset @2 :UInt64;
  status @3 :UInt8;  # 0 more, 1 done, 2 refused, 3 wanted
  text @4 :Text;
}

struct StatusQuery {
  id @0 :UInt64;
  group @1 :UInt64;
}

struct StatusAnswer {
  id @0 :UInt64;
  row @1 :AnyPointer;  # a StatusRow of client.capnp
}

struct SnapshotOrder {
  group @0 :UInt64;
  term @1 :UInt64;
  number @2 :UInt64;
  to @3 :UInt64;
  atLeast @4 :UInt64;  # the minimum index of the snapshot
}

struct SnapshotReport {
  group @0 :UInt64;
  number @1 :UInt64;  # number of the order
  status @2 :UInt8;  # 0 running, 1 done, 2 failed
  text @3 :Text;
}

struct EntryQuery {
  group @0 :UInt64;
  term @1 :UInt64;
  index @2 :UInt64;
}

struct EntryAnswer {
  group @0 :UInt64;
  term @1 :UInt64;
  index @2 :UInt64;
  entry @3 :Data;  # the portable entry; empty: the sender has no such entry
  text @4 :Text;  # the reason if it is empty
}

struct RelayRequest {
  id @0 :UInt64;
  group @1 :UInt64;
  remainingMs @2 :UInt32;
  request @3 :Data;  # a Request of client.capnp
}

struct RelayReply {
  id @0 :UInt64;
  reply @1 :Data;  # a Reply of client.capnp
}

struct PeerMessage {
  union {
    hello @0 :Hello;
    goodbye @1 :Goodbye;
    probe @2 :Void;
    probeReply @3 :Void;
    heartbeats @4 :List(Heartbeat);
    heartbeatResponses @5 :List(HeartbeatResponse);
    voteRequest @6 :VoteRequest;
    voteResponse @7 :VoteResponse;
    append @8 :AppendRequest;
    appendResponse @9 :AppendResponse;
    installSnapshot @10 :InstallSnapshot;
    timeoutNow @11 :TimeoutNow;
    readIndex @12 :ReadIndexRequest;
    readIndexResponse @13 :ReadIndexResponse;
    forward @14 :ForwardRequest;
    forwardReply @15 :ForwardReply;
    snapshotChunk @16 :SnapshotChunk;
    snapshotCredit @17 :SnapshotCredit;
    statusQuery @18 :StatusQuery;
    statusAnswer @19 :StatusAnswer;
    relayRequest @20 :RelayRequest;  # only for peers with the feature, like the following ones
    relayReply @21 :RelayReply;
    snapshotOrder @22 :SnapshotOrder;
    snapshotReport @23 :SnapshotReport;
    piece @24 :Data;  # a part of a larger frame; the parts follow one another
    entryQuery @26 :EntryQuery;
    entryAnswer @27 :EntryAnswer;
    snapshotKnown @28 :SnapshotKnown;
    hotstuff @29 :Data;  # only between the members of a charter
  }
  checksum @25 :UInt32;  # CRC-32C of the segment without these four bytes; 0: none
}
