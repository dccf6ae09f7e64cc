#include "pg/execute/leniency_uses.hpp"

#include <cmath>

namespace ddb::pg {

namespace {

bool needs_leniency(const codec::Value& parameter, sql::Leniency leniency) {
  if (leniency == sql::Leniency::null_key) return codec::is_null(parameter);
  if (leniency == sql::Leniency::negative_zero) {
    const auto* const real = std::get_if<double>(&parameter);
    return real != nullptr && *real == 0 && std::signbit(*real);
  }
  const auto* const amount = std::get_if<int64_t>(&parameter);
  return amount != nullptr && *amount < 0;
}

}  // namespace

SqlResult<void> use_leniencies(const Statement& statement, std::span<const sql::Parameter> parameters, const Settings& settings,
                               Notices& notices) {
  sql::LeniencyUses used{.certain = statement.leniencies.certain};
  for (const auto& [leniency, number] : statement.leniencies.of_parameters) {
    if (statement.kind == sql::StatementKind::explain) break;
    if (number > parameters.size() || !needs_leniency(parameters[number - 1].value, leniency)) continue;
    used.add(leniency);
    // The SQL refuses the other values itself. A check within LIMIT would keep the ranges from cutting their rows.
    if (!settings.strictness().forbids(leniency)) continue;
    if (leniency == sql::Leniency::negative_limit) return refuse("2201W", "LIMIT must not be negative");
    if (leniency == sql::Leniency::negative_offset) return refuse("2201X", "OFFSET must not be negative");
  }
  if (used.certain.none()) return {};
  for (const sql::LeniencyRow& row : sql::leniency_table())
    if (used.certain.test(static_cast<size_t>(row.leniency))) settings.strictness().note(row.leniency);
  if (!statement.leniencies.notice.empty()) notices.notice(Severity::notice, "00000", statement.leniencies.notice);
  return {};
}

}  // namespace ddb::pg
