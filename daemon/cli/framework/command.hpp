#pragma once

// Everything that a command needs. A command parses, calls and prints; its logic belongs to its subject's library.
//
// - grammar:  a command_spec describes the arguments and options. Parser, help, manual page and completion derive
//             from it, and the command gets a checked `invocation`.
// - access:   run_client() finds the cluster and the user, and runs a coroutine with a command_context.
// - terminal: results go to standard output with print(), as text or JSON. complain() prints an error to standard
//             error and returns the exit code. Text from outside is escaped first.
// - views:    the tables and JSON that several commands share. They are not included here.
#include "config/exit_codes.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
