// Pushdown: what a read asks a node to compute from its rows.
#pragma once

#include <cstdint>

#include "batch/scan_program.hpp"
#include "proto/range.hpp"

namespace ddb::proto {

enum class Pushdown : uint8_t { none, selection, program };

/// A scan for changes has none: it asks for versions, which no plain read returns.
inline Pushdown pushdown_of(const ReadRequest& read) {
  if (read.select.empty()) return read.follow && !read.follow->select.empty() ? Pushdown::selection : Pushdown::none;
  if (batch::is_scan_program(read.select)) return Pushdown::program;
  const bool is_message_pack = read.select.front() != batch::scan_program_prefix.front();
  return is_message_pack ? Pushdown::selection : Pushdown::none;
}

/// Null unless it is a read with pushdown.
inline const ReadRequest* read_with_pushdown(const RangeRequestBody& body) {
  const auto* const read = std::get_if<ReadRequest>(&body);
  return read != nullptr && pushdown_of(*read) != Pushdown::none ? read : nullptr;
}

}  // namespace ddb::proto
