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

/// The result of one CTE.
struct ChangedRows {
  std::vector<std::string> columns;
  std::vector<std::vector<codec::Value>> rows;
};

class ModifyingCte {
 public:
  /// `sql` is already translated. Returns nullopt if no CTE modifies data.
  static std::optional<ModifyingCte> of(std::string_view sql);

  /// Passes each data-modifying CTE to `run`, in order, and returns the remaining statement with their results as literals.
  /// Errors: 0A000 if a later part reads a table in which rows were changed, which PostgreSQL would show unchanged.
  SqlResult<std::string> rest(const std::function<SqlResult<ChangedRows>(const std::string&)>& run) const;

 private:
  struct Part {
    std::string name;  // with its column list, if any
    std::string body;
    std::string changed;  // the modified table; empty for a query
  };
  bool outlives_its_rows(size_t query) const;
  bool draws_for_several(size_t query) const;

  std::vector<Part> parts_;
  std::string main_;
  bool recursive_ = false;
};

}  // namespace ddb::pg
