@0x9c97f702f098b303;
# An append with the fields of quorumd's, and a struct for each entry in place of quorumd's block.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorumd::bench::capn");

struct Entry {
  term @0 :UInt64;
  index @1 :UInt64;
  kind @2 :UInt16;
  payload @3 :Data;
}

struct Append {
  group @0 :UInt64;
  term @1 :UInt64;
  prevIndex @2 :UInt64;
  prevTerm @3 :UInt64;
  commit @4 :UInt64;
  round @5 :UInt64;
  entries @6 :List(Entry);
}
