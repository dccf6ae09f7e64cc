// Finds a cursor's look-up among those that its statement remembers (Lookups), and adds it there afterwards.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "sql/read/cursor_source.hpp"
#include "sql/read/read_page.hpp"

namespace ddb::sql {

class RepeatedLookup {
 public:
  /// A look-up begins.
  void start() {
    arguments_.clear();
    is_remembered_ = false;
  }
  /// What the statement has found for the same before; nullptr: nothing. Rows that are about to be changed are read anew.
  const Lookups::Found* find(const CursorSource& source, std::span<sqlite3_value*> arguments);
  /// Remembers the look-up, which has no piece left. Only if may_keep().
  void keep(const CursorSource& source, const std::shared_ptr<ReadPage>& page, const std::optional<env::KeySpan>& rest);

  bool may_keep() const { return !arguments_.empty(); }
  /// The page at hand is not the look-up's first, or has other rows too.
  void give_up() { arguments_.clear(); }
  /// The page has got the rows behind its entries, so it has to be remembered anew.
  void note_growth() { is_remembered_ = false; }

 private:
  Bytes arguments_;             // that led to the page; empty: it is not to be remembered
  uint64_t generation_ = 0;     // of the write buffer, then
  bool is_remembered_ = false;  // as it is
};

}  // namespace ddb::sql
