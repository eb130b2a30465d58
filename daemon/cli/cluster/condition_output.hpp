#pragma once

#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/health/catalog.hpp"

#include <span>

namespace quorumd::cli {

void append_condition(json_writer& w, const health::condition& c);
/// Writes a note for each condition, with the parts that the table and the verdict of `status` lack. With
/// `only_notes`, it leaves out the conditions that change the verdict.
void remark_conditions(std::span<const health::condition> all, bool only_notes);

} // namespace quorumd::cli
