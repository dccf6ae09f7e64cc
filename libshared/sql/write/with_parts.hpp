// What the parts of one WITH share, which run as statements of their own (SN3).
#pragma once

#include <cstdint>
#include <optional>

#include "sql/constraint/held_changes.hpp"
#include "sql/parse/statement_options.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// It must end before the transaction does.
struct WithParts {
  std::optional<WriteBuffer::Past> snapshot;  // nullopt: the first part has not begun
  uint64_t definitions = 0;                   // that functions of the session had made by then
  HeldChanges held;
  bool has_read = false;          // an earlier part has taken a timestamp
  bool has_later_change = false;  // than the running part
};

}  // namespace ddb::sql
