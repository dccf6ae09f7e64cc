// Data-modifying CTEs, as in WITH gone AS (DELETE ... RETURNING ...) SELECT ...: SQLite has none, so they run as several statements.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

/// What a part returns: its columns' names and rows.
struct ChangedRows {
  std::vector<std::string> columns;
  std::vector<std::vector<codec::Value>> rows;
};

class ModifyingCte {
 public:
  /// `sql` is a translation's. nullopt: none of its parts changes anything.
  static std::optional<ModifyingCte> of(std::string_view sql);

  /// Has every part that changes rows run, in order, and returns the rest with their rows written in it. `run` is given a statement.
  /// 0A000: what comes behind a part reads the table that it changes, which PostgreSQL shows as it was before.
  SqlResult<std::string> rest(const std::function<SqlResult<ChangedRows>(const std::string&)>& run) const;

 private:
  struct Part {
    std::string name;  // with its columns, if it says them
    std::string body;
    std::string changed;  // the table; empty: it is a query
  };
  bool outlives_its_rows(size_t query) const;

  std::vector<Part> parts_;
  std::string main_;
  bool recursive_ = false;
};

}  // namespace ddb::pg
