// The headers that nearly every source above the store reads. They take as long to compile as an average library.
#pragma once

#include "cmake/precompiled.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/protocol/protocol.hpp"
