// Caches BEGIN, COMMIT and ROLLBACK after the program finalizes them. Drivers prepare them for each transaction, which would be a
// third of the cost of a small one.
#pragma once

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/answer.hpp"

struct sqlite3_stmt;

namespace ddb::sqlite {

/// Belongs to one connection, whose mutex guards it.
class StatementCache {
 public:
  struct Spare {
    sqlite3_stmt* stmt;
    std::string_view text;  // lasts as long as the statement
    unsigned flags;         // that it was prepared with
  };

  /// Returns false if the statement is not cached, and the caller must finalize it.
  bool keep(const Spare& spare, sql::StatementKind kind) {
    using enum sql::StatementKind;
    if (closed_ || kept_.size() == kept_max || (kind != begin && kind != commit && kind != rollback)) return false;
    kept_.push_back(spare);
    return true;
  }
  /// Returns nullptr on a cache miss.
  sqlite3_stmt* take(std::string_view text, unsigned flags) {
    const auto found = std::ranges::find_if(kept_, [&](const Spare& one) { return one.text == text && one.flags == flags; });
    if (found == kept_.end()) return nullptr;
    sqlite3_stmt* const stmt = found->stmt;
    kept_.erase(found);
    return stmt;
  }
  bool has(const sqlite3_stmt* stmt) const { return std::ranges::count(kept_, stmt, &Spare::stmt) > 0; }
  /// Disables the cache and returns its statements. The caller must finalize them, or SQLite cannot close the connection.
  std::vector<Spare> close() {
    closed_ = true;
    return std::exchange(kept_, {});
  }

 private:
  static constexpr size_t kept_max = 6;

  std::vector<Spare> kept_;
  bool closed_ = false;
};

}  // namespace ddb::sqlite
