#include "pg/session/error_reports.hpp"

#include <utility>

#include "pg/catalog/violation.hpp"
#include "pg/session/error_messages.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/catalog/twin_names.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

void reword(SqlError& error, bool& late) {
  if (error.error.message == "interrupted")
    error.error.message =
        std::string{"canceling statement due to "} + (std::exchange(late, false) ? "statement timeout" : "user request");
  if (error.error.code == Code::busy) {
    error.error.hint = std::exchange(error.error.message, "canceling statement due to lock timeout");
  } else if (error.error.code == Code::deadlock) {
    const size_t end = std::min(error.error.message.size(), std::string_view{"deadlock detected"}.size());
    error.error.hint = error.error.message.substr(std::min(error.error.message.size(), end + 2));
    error.error.message.resize(end);
  }
  constexpr std::string_view no_schema = "unknown database ";
  if (error.error.message.starts_with(no_schema)) {
    error.error.message = "schema \"" + error.error.message.substr(no_schema.size()) + "\" does not exist";
    error.sqlstate = "3F000";
  }
  if (error.sqlstate == "HY000") error.sqlstate = sqlstate_of(error.error.message);
}

SqlError ErrorReports::keep(Report report) {
  kept_ = std::move(report);
  return {{Code::failed, kept_.message, kept_.hint, kept_.detail}, kept_.sqlstate, std::nullopt};
}

Report ErrorReports::report_of(const SqlError& error, std::string_view near) {
  if (error.sqlstate == kept_.sqlstate && error.error.message == kept_.message) return kept_;
  Report report{.severity = Severity::error,
                .sqlstate = error.sqlstate,
                .message = worded(error.error.message, near),
                .hint = error.error.hint};
  if (error.error.code == Code::failed) report.detail = error.error.detail;  // of RAISE: elsewhere it is a key
  if (error.error.message == stale_plan) report.routine = "RevalidateCachedQuery";
  if (const auto found =
          report.sqlstate.starts_with("23") ? violation_of(error, *schemas_.with_temporaries(), changed_) : std::nullopt) {
    report.message = found->message;
    report.detail = found->detail;
    if (!found->detail.empty()) report.hint.clear();  // which says the same
    const auto schema = schemas_.with_temporaries();
    const Place place = place_of(*schema, found->table);
    report.schema = place.schema;
    report.table = place.name;
    report.column = found->column;
    report.constraint = place_of(*schema, found->constraint).name;
    const std::string stored = "\"" + report.schema + ".";
    for (size_t at = report.message.find(stored); at != std::string::npos; at = report.message.find(stored, at))
      report.message.replace(at, stored.size(), "\"");
  }
  report.message = sql::without_twin_marks(std::move(report.message));
  return report;
}

}  // namespace ddb::pg
