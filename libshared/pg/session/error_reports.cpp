#include "pg/session/error_reports.hpp"

#include <array>
#include <utility>

#include "pg/catalog/violation.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

namespace {

/// The fragments of SQLite's message around one or two names, and PostgreSQL's message with $1 and $2 for these names.
struct Wording {
  std::array<std::string_view, 3> found;
  std::string_view said;
};
constexpr std::array wordings{
    Wording{{"near \"", "\": syntax error", ""}, "syntax error at or near \"$1\""},
    Wording{{"no such table: ", "", ""}, "relation \"$1\" does not exist"},
    Wording{{"no such view: ", "", ""}, "view \"$1\" does not exist"},
    Wording{{"no such index: ", "", ""}, "index \"$1\" does not exist"},
    Wording{{"no such collation sequence: ", "", ""}, "collation \"$1\" for encoding \"UTF8\" does not exist"},
    Wording{{"no such function: ", "", ""}, "function $1 does not exist"},
    Wording{{"no such savepoint: ", "", ""}, "savepoint \"$1\" does not exist"},
    Wording{{"ambiguous column name: ", "", ""}, "column reference \"$1\" is ambiguous"},
    Wording{{"duplicate column name: ", "", ""}, "column \"$1\" specified more than once"},
    Wording{{"table ", " has no column named ", ""}, "column \"$2\" of relation \"$1\" does not exist"},
    Wording{{"table ", " already exists", ""}, "relation \"$1\" already exists"},
};

/// For example, "no such table: t" becomes: relation "t" does not exist. Unknown messages are unchanged. `rest` is the client's
/// text from the error's position on, if known; it supplies the original spelling of names.
std::string worded(std::string message, std::string_view rest) {
  constexpr std::string_view no_column = "no such column: ";
  if (message == "incomplete input") return "syntax error at end of input";
  if (message.starts_with(no_column)) {  // a.b is not quoted
    const std::string name = sql::unquote(std::string_view{message}.substr(no_column.size()));
    return name.contains('.') ? "column " + name + " does not exist" : "column \"" + name + "\" does not exist";
  }
  for (const auto& [found, said] : wordings) {
    const size_t first = found[0].size();
    const size_t end = found[1].empty() ? message.size() : message.find(found[1], first);
    if (!message.starts_with(found[0]) || end == message.npos) continue;
    const size_t behind = end + found[1].size();
    const bool second = said.contains("$2");
    if (!second && behind != message.size()) continue;
    std::string name = sql::unquote(std::string_view{message}.substr(first, end - first));
    // Restores the client's spelling of a name that was folded to lower case.
    if (sql::equal_nocase(name, rest.substr(0, name.size()))) name = rest.substr(0, name.size());
    std::string out{said};
    if (const size_t at = out.find("$1"); at != out.npos) out.replace(at, 2, name);
    if (const size_t at = second ? out.find("$2") : out.npos; at != out.npos) out.replace(at, 2, message.substr(behind));
    return out;
  }
  return message;
}

}  // namespace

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
  report.message = sql::without_twin_marks(without_temporary_prefixes(std::move(report.message)));
  report.detail = without_temporary_prefixes(std::move(report.detail));
  return report;
}

}  // namespace ddb::pg
