@0xe1b5c8d2f7a34061;
# The client port and the admin socket: Request one way, Reply the other.
using Cxx = import "/capnp/c++.capnp";
using Shared = import "/daemon/kv/codec/schema/command.capnp";
$Cxx.namespace("quorumd::client::schema");

struct ClientHello {
  versionMin @0 :UInt16;
  versionMax @1 :UInt16;
  software @2 :Text;
  bulk @3 :Bool;  # other clients' requests go first
  token @4 :Text;  # from a log-in: the caller of all later requests; empty: the caller stays
}

struct RangeRead {
  request @0 :Shared.Range;
  serializable @1 :Bool;
  keepMs @2 :UInt32;
  maxAgeMs @3 :UInt32;  # 0: none
  kind @4 :UInt8;  # 0 keys, 1 changes, 2 digest, 3 versions, 4 usage, 5 keys with nextChanges. A server without a boot id in its hello ignores it
  trace @5 :HistoryPoint;  # asks for a TracedRange. Earlier versions ignore it
  folderDepth @6 :UInt16;
  nextChanges @7 :UInt32;  # kind 5: also see the first so many changes after the revision
  after @8 :Data;  # kind 5: return only what follows this key in the reply's order
}

struct HistoryPoint {
  timeline @0 :UInt64;
  revision @1 :UInt64;
}

struct TracedRange {  # see kv::ancestry
  range @0 :Shared.RangeReply;
  verdict @1 :UInt8;  # 0 unknown, 1 own, 2 forked, 3 foreign
  fork @2 :UInt64;
  present @3 :UInt64;
}

struct Versions {  # see kv::history_facts
  range @0 :Shared.RangeReply;
  compacted @1 :UInt64;
  times @2 :List(Shared.TimeSpan);
}

struct FolderUsage {  # see kv::folder_usage
  prefix @0 :Data;
  keys @1 :UInt64;
  bytes @2 :UInt64;
  versions @3 :UInt64;
  historyBytes @4 :UInt64;
  savedBytes @5 :Int64;
}

struct Usage {
  folders @0 :List(FolderUsage);
  next @1 :Data;  # the first key of the next page; empty: this is the last page
}

struct ClientsRequest {  # see client::clients_request
  action @0 :UInt8;
  id @1 :UInt64;
}

struct ClientRow {
  id @0 :UInt64;
  address @1 :Data;
  user @2 :Data;
  keyspace @3 :Data;
  agent @4 :Data;
  requests @5 :Float64;
  receivedBytes @6 :Float64;
  sentBytes @7 :Float64;
  watches @8 :UInt64;
  queuedBytes @9 :UInt64;
}

struct PrefixRow {
  keyspace @0 :Data;
  prefix @1 :Data;
  reads @2 :Float64;
  writes @3 :Float64;
  bytes @4 :Float64;
  client @5 :Data;
}

struct ClientsReply {
  clients @0 :List(ClientRow);
  prefixes @1 :List(PrefixRow);
  more @2 :Bool;
}

struct LogRequest {  # see client::log_request
  group @0 :UInt16;
  continues @1 :Bool;  # after that index and term
  index @2 :UInt64;
  term @3 :UInt64;
  reader @4 :UInt64;
  stored @5 :UInt64;
  archivedMs @6 :UInt64;
  fingerprint @7 :UInt64;
  failure @8 :Text;
  hasBegunToWork @9 :Bool;
}

struct LogReply {  # see client::log_reply
  verdict @0 :UInt8;
  entries @1 :Data;
  endIndex @2 :UInt64;
  endTerm @3 :UInt64;
  unixMs @4 :UInt64;
  markIndex @5 :UInt64;
  markHash @6 :UInt64;
  groups @7 :UInt16;
  cluster @8 :UInt64;
  directories @9 :List(UInt64);
  latestMs @10 :UInt64;
  endFingerprint @11 :UInt64;
}

struct ProfileRequest {
  kind @0 :UInt8;  # 0 cpu, 1 heap
  seconds @1 :UInt32;
}

struct MemberSpec {
  name @0 :Text;
  address @1 :Text;  # for the other members; empty: unchanged
  newName @2 :Text;  # replace: the new member's name; empty: the same
  priority @3 :UInt8 = 255;  # for leadership; 255: unchanged
  witness @4 :Bool;  # add: the member votes but holds no data
  timetable @5 :Text;  # add, update: priorities by the clock; empty: unchanged; "none": no timetable
  urls @6 :Text;  # add, update: peer URLs of etcd's API, with commas between them
}

struct MemberChange {
  action @0 :UInt8;  # 0 add, 1 remove, 2 promote, 3 demote, 4 update, 5 replace
  members @1 :List(MemberSpec);
  force @2 :Bool;
  promote @3 :Bool;  # add, replace: make it a voter when it has caught up
  by @4 :Text;  # between members: who asked, as in Context.principal. It does not count from a client
}

struct JoinRequest {
  name @0 :Text;
  address @1 :Text;
}

struct SnapshotRequest {
  handle @0 :UInt64;  # 0: open a snapshot
  offset @1 :UInt64;
  atLeast @2 :UInt64;  # a log index; 0: everything that the node has applied
  group @3 :UInt16;  # a cluster with one group ignores it
  stale @4 :Bool;  # a further group asks no majority first
  forArchive @5 :Bool;  # the copy does not count as a backup
}

struct WatchRequest {
  key @0 :Data;
  rangeEnd @1 :Data;
  start @2 :UInt64;  # 0: the answer comes at once and says where future changes begin
  startSub @3 :UInt32;  # skip this many changes of the first revision
  noPut @4 :Bool;
  noDelete @5 :Bool;
  prevKv @6 :Bool;
  waitMs @7 :UInt32;
}

struct PasswordRequest {
  what @0 :UInt8;  # 0 log in, 1 add a user, 2 set a password
  name @1 :Text;
  password @2 :Text;
}

struct MemberQuestion {
  member @0 :UInt64;  # its id
  union {
    metrics @1 :Void;
    watchers @2 :Data;  # the key
    links @3 :Void;
    clients @4 :ClientsRequest;
  }
}

struct KeyspaceSettings {
  open @0 :Bool;
  certificates @1 :List(Text);
  quotaBytes @2 :UInt64;
  connectionsMax @3 :UInt64;  # on each member; 0: a quarter of the member's own limit
  watchesBytesMax @4 :UInt64;  # the same
  queuesBytesMax @5 :UInt64;  # the same
}

struct KeyspaceRecord {
  # Also the root of a value in the catalog.
  name @0 :Text;
  settings @1 :KeyspaceSettings;
  state @2 :UInt8;  # 0 ready, 1 loading, 2 building
  group @3 :UInt64;
}

struct KeyspaceRequest {
  action @0 :UInt8;  # 0 list, 1 show, 2 create, 3 update, 4 remove, 5 reserve, 6 load, 7 finish, 8 largest, 9 busiest
  name @1 :Text;
  id @2 :UInt64;
  settings @3 :KeyspaceSettings;
  before @4 :KeyspaceSettings;  # update: the settings that it replaces
  part @5 :UInt32;  # load: the part's number; finish: how many parts; largest, busiest: how many rows
  bytes @6 :Data;  # load: the part
}

struct Request {
  id @0 :UInt64;
  remainingMs @1 :UInt32;
  union {
    hello @2 :ClientHello;
    command @3 :Shared.Command;
    range @4 :RangeRead;
    status @5 :Bool;  # true: of all members
    health @6 :Void;
    metrics @7 :Void;  # metrics of the asked node
    profile @8 :ProfileRequest;  # on the admin socket
    members @10 :Void;
    memberChange @11 :MemberChange;
    leaderTransfer @12 :Text;  # the next leader; empty: the best candidate
    join @13 :JoinRequest;
    snapshot @14 :SnapshotRequest;
    watch @15 :WatchRequest;
    password @16 :PasswordRequest;
    watchers @17 :Data;  # the key
    invitation @18 :Invitation;
    askMember @19 :MemberQuestion;  # on the admin socket
    links @20 :Void;
    charter @21 :Data;  # the charter to approve, on the admin socket; empty: only ask
    keyspace @22 :KeyspaceRequest;
    siteReport @23 :SiteRow;
    log @24 :LogRequest;
    clients @25 :ClientsRequest;
    receipt @26 :ReceiptRequest;
  }
  leaderWaitMs @9 :UInt32;
}

struct StateMark {
  # The hash of the state after an entry.
  index @0 :UInt64;
  hash @1 :UInt64;
  revision @2 :UInt64;
}

struct AlarmCount {
  timeoutUs @0 :UInt32;
  alarms @1 :UInt32;  # silences of the last day that reached the timeout
}

struct Timing {
  mode @0 :UInt8;  # 0 fixed, 1 advise, 2 measured
  reason @1 :UInt8;  # 0 configured, 1 late, 2 calm, 3 false election, 4 idle, 5 followers
  patienceUs @2 :UInt32;  # in force
  heartbeatUs @3 :UInt32;  # the leader's interval; 0: unknown
  configuredUs @4 :UInt32;
  advisedUs @5 :UInt32;
  falseElections @6 :UInt64;
  observedMs @7 :UInt32;  # this field and the following ones are about the line from the leader
  largestUs @8 :UInt32;
  percentileUs @9 :UInt32;
  advisedAlarms @10 :UInt32;
  alarms @11 :List(AlarmCount);
}

struct Seat {
  id @0 :UInt64;
  name @1 :Text;
  weight @2 :UInt32;
  connected @3 :Bool;
  accused @4 :Bool;  # there is evidence that it voted twice in one round
  refused @5 :UInt64;  # its invalid messages
  approves @6 :Text;  # the hash of the next charter that it approves
  usedBytes @7 :UInt64;
  quotaBytes @8 :UInt64;  # 0: it has none
  # 0 sound, 1 timed out alone, 2 full disk, 3 slow disk, 4 no state, 5 lagging, 6 silent, 7 partitioned, 8 not voting
  state @9 :UInt8;
  cutFrom @10 :UInt64;  # with state 7: a voter to which it has no stream
  nextWeight @11 :UInt32;
  isAwaited @12 :Bool;  # large writes have lately waited for it
}

struct Hotstuff {
  epoch @0 :UInt64;  # 0: the member waits for its first snapshot
  view @1 :UInt64;
  height @2 :UInt64;
  serial @3 :UInt64;
  charter @4 :Text;  # its hash
  timeoutMs @5 :UInt64;
  nextRowMs @6 :UInt64;  # since 1970; 0: the weights never change
  seats @7 :List(Seat);
  waits @8 :Text;
  level @9 :UInt16 = 8;  # the charter's
  countsUsage @10 :Bool;
  unownedBytes @11 :UInt64;  # the keys that count for no member
  stalledMs @12 :UInt64;  # how long its writes have not committed; 0: they do
  isTimeAhead @13 :Bool;  # `waits` says that wrong clocks have left the log's time in the future
  nextTotal @14 :UInt64;  # the sum of the weights of the approved charter, or of the next row; 0: no change is planned
}

struct SignedText {
  member @0 :UInt64;
  text @1 :Data;
  signature @2 :Data;
}

struct CharterReply {
  charter @0 :Data;
  evidence @1 :List(SignedText);
}

struct ReceiptRequest {
  command @0 :Data;  # a put, a deletion or a transaction, as the payload of an entry
  nonce @1 :Data;
}

struct ReceiptReply {
  outcome @0 :Data;  # a segment whose root is an Outcome
  receipt @1 :Data;  # empty if the outcome is an error
}

struct StatusRow {
  id @0 :UInt64;
  name @1 :Text;
  address @2 :Text;
  version @3 :Text;
  group @4 :UInt64;
  role @5 :UInt8;  # 0 follower, 1 pre-candidate, 2 candidate, 3 leader
  leader @6 :UInt64;
  term @7 :UInt64;
  commit @8 :UInt64;
  applied @9 :UInt64;
  revision @10 :UInt64;
  keys @11 :UInt64;
  diskBytes @12 :UInt64;
  lag @13 :UInt64;
  error @14 :Text;
  accepting @15 :Bool;  # whether it accepts puts: its disk has room
  storeBytes @16 :UInt64;
  historyBytes @17 :UInt64;  # the part of storeBytes that old revisions take
  settings @18 :Shared.Settings;    # null: none yet
  marks @19 :List(StateMark);  # at some earlier indexes, ascending, and at `applied`
  speaks @20 :UInt16 = 1;  # the level of the members' protocol that it supports
  witness @21 :Bool;  # whether it is a witness, which holds no data
  keysHash @22 :UInt64;  # hash of the readable versions, at `revision` and from `compacted` on; 0: unknown
  compacted @23 :UInt64;
  corrupt @24 :Text;  # why the node is corrupt; empty if it is not
  learner @25 :Bool;  # whether it has no vote, according to the node that collects the rows
  timing @26 :Timing;  # null: its version does not say
  open @27 :Bool;  # whether it knows that authentication is off
  certificateDays @28 :Int32 = -1;  # whole days until its certificate expires; -1: it has none
  hotstuff @29 :Hotstuff;  # only in the row of a HotStuff member that answers
  ofKeyspace @30 :Bool;  # the client's keyspace is not `default`. Only the member that answers has figures of the store
  further @31 :List(GroupReport);  # the Raft groups from number 2 on
  routes @32 :Routes;  # null: it does not say
  hasKeyspaces @33 :Bool;  # whether it knows that the cluster has had a keyspace besides `default`
  refused @34 :Bool;  # with `error`: the node runs, but the handshake with it fails
  split @35 :Text;  # the split that the node has met; with `error`: its split from the collecting node
  memoryBytes @36 :UInt64;  # its memory limit; 0: none
  storesBytes @37 :UInt64;  # all keyspaces together, as its memory limit counts them
  memoryAlarm @38 :Text;  # why puts are refused for the memory of a member; empty if they are not
  unreached @39 :List(UInt64);  # the voters that it dials without success
  soleCopy @40 :Bool;  # it leads a group, and has committed entries that no other voter with data holds
  defaultClosure @41 :Text;  # why it closes `default` to unlisted clients; empty if it does not
  logBacklogS @42 :UInt32;  # about how long its writes wait for the disk
  calendarMs @43 :UInt64;  # its wall clock; 0: it does not say
  clockSkewMs @44 :Int64;  # how far that is ahead of the members' median, as the answering node measures it
  votes @45 :UInt8;  # a HotStuff member's measurement of its own votes, as Seat.state
  loading @46 :Bool;  # it loads the keys of a received snapshot, and serves no reads meanwhile
  archivedMs @47 :UInt64;  # an archive has everything before this time; 0: no archiver has told this node
  earlierCommit @48 :UInt64;  # its commit index of five seconds ago, or at its start; 0: it does not say
  lacksEntries @49 :Bool;  # its log has lost entries that it may have acknowledged
  diverged @50 :Bool;  # with `corrupt`: it has committed entries that the leader lacks
  historyYields @51 :Bool;  # its store compacts the history before the quota refuses a put
  memoryShort @52 :Bool;  # its own heap is near its memory limit
  reported @53 :List(Condition);  # by its features
  assessed @54 :List(Condition);  # the cluster's; null except in the row of the member that has collected the rows
  savedBytes @55 :Int64;  # packing makes its store so much smaller in memory than storeBytes
}

struct Condition {  # see client::condition
  code @0 :Text;
  severity @1 :UInt8;  # 0 stops, 1 threatens, 2 note
  member @2 :Text;
  subject @3 :Text;
  title @4 :Text;
  text @5 :Text;
  advice @6 :Text;
  commands @7 :List(Text);
  sinceMs @8 :UInt64;
}

struct Routes {
  domains @0 :List(Text);
  ports @1 :List(PortRoute);
  asksCertificates @2 :Bool;
  defaultClosed @3 :Bool;
  defaultCertificates @4 :List(Text);
  partial @5 :Bool;  # the lists may lack items
}

struct PortRoute {
  keyspace @0 :Text;  # empty: its clients select one
  port @1 :UInt16;
  tls @2 :Bool;
}

struct GroupReport {
  leader @0 :UInt64;
  term @1 :UInt64;
  commit @2 :UInt64;
  applied @3 :UInt64;
  ready @4 :Bool;  # the replica runs, has a leader, and keeps up with it
  marks @5 :List(StateMark);
  corrupt @6 :Text;
  earlierCommit @7 :UInt64;  # see StatusRow
}

struct HelloReply {
  version @0 :UInt16;
  software @1 :Text;
  nodeName @2 :Text;
  clusterName @3 :Text;
  cluster @4 :UInt64;  # its id
  boot @5 :UInt64;  # random at each start of the server; 0: an earlier version
  hotstuff @6 :Bool;  # reads take as long as writes, and a lease works only at the member that granted it
  lacksQuorum @7 :Bool;  # only with hotstuff
}

struct HealthReply {
  serving @0 :Bool;
  reason @1 :Text;
  unixMs @2 :UInt64;  # the server's calendar clock
  bootMs @3 :UInt64;  # its clock that nobody sets
}

struct LinkRow {
  prefix @0 :Data;
  isCopy @1 :Bool;  # this cluster has the copy; otherwise it is the home
  other @2 :Text;  # the name of the other cluster
  mode @3 :UInt8;  # 0 cut off, 1 strained, 2 good
  whole @4 :Bool;
  revision @5 :UInt64;  # the home's
  ageMs @6 :Int64;  # negative: unknown
  byCalendar @7 :Bool;
  bytes @8 :UInt64;
  note @9 :Text;
  standby @10 :Bool;  # this member leaves the link to another one
  sizeBytes @11 :UInt64;
  limitBytes @12 :UInt64 = 0xffffffffffffffff;  # the default: none
  isStopped @13 :Bool;  # it needs an operator
}

struct SiteRow {
  name @0 :Text;
  version @1 :Text;  # empty: the site has never reported
  mode @2 :UInt8;  # the worst of its links
  reads @3 :Bool;
  readAgeMs @4 :Int64;  # negative: unknown
  error @5 :Text;
  errorAgeMs @6 :Int64;
  certificateExpiry @7 :UInt64;  # Unix time in seconds; 0: none
  reportsEveryMs @8 :Int64;
  reportAgeMs @9 :Int64;  # negative: unknown
  isStopped @10 :Bool;  # one of its links needs an operator
}

struct LinksReply {
  rows @0 :List(LinkRow);
  more @1 :Bool;
  runs @2 :Bool;  # this member runs links
  sites @3 :List(SiteRow);
}

struct Distribution {
  # Counts of values in log-linear buckets, which docs/internals/wire-format.md defines.
  name @0 :Text;
  of @1 :Text;
  unit @2 :UInt8;  # 0 nanoseconds, 1 a count, 2 bytes
  sum @3 :UInt64;
  max @4 :UInt64;
  firstBucket @5 :UInt16;
  buckets @6 :List(UInt64);
}

struct Reading {
  name @0 :Text;
  of @1 :Text;
  value @2 :UInt64;
}

struct NamedMember {
  id @0 :UInt64;
  name @1 :Text;
}

struct MetricsReply {
  node @0 :Text;
  upMs @1 :UInt64;
  distributions @2 :List(Distribution);
  readings @3 :List(Reading);
  id @4 :UInt64;  # the node's id; 0: unknown
  members @5 :List(NamedMember);
}

struct ProfileReply {
  note @0 :Text;  # describes the bytes
  bytes @1 :Data;
}

struct MemberRow {
  id @0 :UInt64;
  name @1 :Text;
  address @2 :Text;  # for the other members
  clientAddress @3 :Text;
  role @4 :UInt8;  # 0 voter, 1 learner, 2 incoming, 3 outgoing
  promotes @5 :Bool;  # whether the learner becomes a voter when it has caught up
  leader @6 :Bool;
  connected @7 :Bool;
  match @8 :UInt64;  # 0: unknown
  behind @9 :UInt64;  # entries
  incarnation @10 :UInt64;  # 0: not recorded
  priority @11 :UInt8 = 50;  # for leadership
  witness @12 :Bool;
  timetable @13 :Text;  # priorities by the clock; empty: none
  urls @14 :Text;  # peer URLs of etcd's API, with commas between them
  clientUrls @15 :Text;
}

struct MembersReply {
  cluster @0 :UInt64;
  clusterName @1 :Text;
  index @2 :UInt64;  # the entry with this configuration; 0: it comes from the configuration files
  changing @3 :Bool;
  fromLeader @4 :Bool;
  term @6 :UInt64;
  rows @5 :List(MemberRow);
}

struct SnapshotReply {
  handle @0 :UInt64;  # 0: there is no snapshot yet
  index @1 :UInt64;
  total @2 :UInt64;
  bytes @3 :Data;
  note @4 :Text;  # without a handle: why the last snapshot failed
  groups @5 :UInt16;  # their number, in the answer of a further group
}

struct WatchEvent {
  kv @0 :Shared.KeyValue;  # version 0: the key was deleted
  prev @1 :Shared.KeyValue;  # null: none, or not asked for
}

struct WatchReply {
  next @0 :UInt64;  # where to continue
  nextSub @1 :UInt32;
  events @2 :List(WatchEvent);
  timeline @3 :UInt64;  # it names the store's current revision; 0: unknown
}

struct WatchedRange {
  key @0 :Data;
  rangeEnd @1 :Data;
  watches @2 :UInt64;
  clients @3 :List(Text);  # some of them
}

struct WatchersReply {
  ranges @0 :List(WatchedRange);  # those that the key is in
  more @1 :Bool;
}

struct Invitation {
  name @0 :Text;
  id @1 :Data;
  sealed @2 :Data;
  validS @3 :UInt32;
}

struct InvitationReply {
  address @0 :Text;
  terms @1 :Text;
}

struct KeyspaceRow {
  record @0 :KeyspaceRecord;
  id @1 :UInt64;
  revision @2 :UInt64;
  keys @3 :UInt64;
  storedBytes @4 :UInt64;
  leases @5 :UInt64;
  watches @6 :UInt64;
  requests @7 :UInt64;  # since the answering member started
  writes @8 :UInt64;  # the same
  hasUsers @9 :Bool;  # its authentication is on
}

struct KeyspacesReply {
  rows @0 :List(KeyspaceRow);
  more @1 :Bool;
  total @2 :UInt64;  # keyspaces besides `default`
}

struct Error {
  code @0 :UInt8;
  text @1 :Text;
  leader @2 :Text;
  store @3 :Shared.StoreError;
  detail @4 :UInt8;  # see client::error_detail; 0: none
}

struct Reply {
  id @0 :UInt64;
  union {
    error @1 :Error;
    hello @2 :HelloReply;
    outcome @3 :Shared.Outcome;
    range @4 :Shared.RangeReply;
    status @5 :List(StatusRow);
    health @6 :HealthReply;
    metrics @7 :MetricsReply;
    profile @8 :ProfileReply;
    members @9 :MembersReply;
    snapshot @10 :SnapshotReply;
    watch @11 :WatchReply;
    watchers @12 :WatchersReply;
    invitation @13 :InvitationReply;
    links @14 :LinksReply;
    charter @15 :CharterReply;
    keyspaces @16 :KeyspacesReply;
    tracedRange @17 :TracedRange;
    versions @18 :Versions;
    log @19 :LogReply;
    clients @20 :ClientsReply;
    usage @21 :Usage;
    receipt @22 :ReceiptReply;
  }
}
