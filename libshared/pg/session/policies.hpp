// Policies of row-level security, translated for a client's SQL sessions (../sql/access/policies.hpp).
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "pg/catalog/environment.hpp"
#include "pg/translate/routine.hpp"
#include "sql/access/policies.hpp"

namespace ddb::pg {

/// A query of the table that has the policy's expression as its WHERE.
std::string policy_query(const sql::Schema& schema, const std::string& table, std::string_view expression);

/// Of one client. Not thread-safe.
class Policies final : public sql::PolicyReader {
 public:
  /// `environment` must outlive it. `will_run` is told each condition, which may need table functions.
  Policies(const Environment& environment, std::function<void(std::string_view sql)> will_run)
      : environment_{environment}, will_run_{std::move(will_run)} {}

  sql::SqlResult<Condition> condition(const sql::Schema& schema, const sql::Table& table, std::string_view expression,
                                      std::string_view prefix) override;
  bool is_cast(std::string_view function) const override { return is_steady_cast(function); }
  sql::SqlResult<void> admits(const std::string& table) const override;

  /// Runs the statements of a definition: those that have policies are refused meanwhile.
  template <class Run>
  auto needing_all_rows(const Run& run) {
    ++needs_;
    auto result = run();
    --needs_;
    return result;
  }

 private:
  const Environment& environment_;
  std::function<void(std::string_view)> will_run_;
  int needs_ = 0;  // calls of needing_all_rows() under way
};

}  // namespace ddb::pg
