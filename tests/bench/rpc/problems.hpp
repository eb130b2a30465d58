#pragma once

#include "tests/bench/rpc/table.hpp"

/// Each function measures one problem and fills its table. It is in the source file of the same name.
namespace quorumd::bench {

void calls(table& t);
void encodings(table& t);
void round_trip(table& t);
void coalescing(table& t);
void heartbeats(table& t);
void locks(table& t);

} // namespace quorumd::bench
