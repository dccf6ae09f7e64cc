#include "pg/session/error_reports.hpp"

#include <utility>

#include "pg/catalog/violation.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

namespace {

/// For example, "no such table: t" becomes: relation "t" does not exist. Other messages are unchanged. `rest` is the client's
/// text from the error's position on, if known; it supplies the original spelling of names.
std::string worded(const Error& error, std::string_view rest) {
  const ErrorFacts& facts = error.about();
  if (error.cause == Cause::incomplete_input) return "syntax error at end of input";
  if (facts.name.empty() || facts.is_indirect) return error.message;
  std::string name = sql::unquote(facts.name);
  if (error.cause == Cause::no_such_column) {
    if (!facts.table.empty()) return "column \"" + facts.name + "\" of relation \"" + facts.table + "\" does not exist";
    return name.contains('.') ? "column " + name + " does not exist" : "column \"" + name + "\" does not exist";
  }
  // Restores the client's spelling of a name that was folded to lower case.
  if (sql::equal_nocase(name, rest.substr(0, name.size()))) name = rest.substr(0, name.size());
  const std::string quoted = '"' + name + '"';
  switch (error.cause) {
    case Cause::syntax: return "syntax error at or near " + quoted;
    case Cause::no_such_table: return "relation " + quoted + " does not exist";
    case Cause::no_such_view: return "view " + quoted + " does not exist";
    case Cause::no_such_index: return "index " + quoted + " does not exist";
    case Cause::no_such_collation: return "collation " + quoted + " for encoding \"UTF8\" does not exist";
    case Cause::no_such_function: return "function " + name + " does not exist";
    case Cause::no_such_savepoint: return "savepoint " + quoted + " does not exist";
    case Cause::no_such_schema: return "schema " + quoted + " does not exist";
    case Cause::ambiguous_column: return "column reference " + quoted + " is ambiguous";
    case Cause::duplicate_column: return "column " + quoted + " specified more than once";
    case Cause::duplicate_table: return "relation " + quoted + " already exists";
    default: return error.message;
  }
}

}  // namespace

void reword(SqlError& error, bool& late) {
  Error& inner = error.error;
  if (is_interruption(inner)) {
    inner = {SqlState::query_canceled,
             std::string{"canceling statement due to "} + (std::exchange(late, false) ? "statement timeout" : "user request")};
  } else if (inner.code == Code::busy) {
    inner.hint = std::exchange(inner.message, "canceling statement due to lock timeout");
  } else if (inner.code == Code::deadlock) {
    inner.hint = sql::deadlock_cycle(inner);
    inner.message = "deadlock detected";
  }
}

SqlError ErrorReports::keep(Report report) {
  kept_ = std::move(report);
  SqlError error = kept_.error();
  error.error.facts = kept_facts_ = std::make_shared<const ErrorFacts>();
  return error;
}

Report ErrorReports::report_of(const SqlError& error, std::string_view near) {
  if (kept_facts_ != nullptr && error.error.facts == kept_facts_) return kept_;
  Report report{
      .severity = Severity::error, .sqlstate = error.sqlstate, .message = worded(error.error, near), .hint = error.error.hint};
  if (error.error.code == Code::failed) report.detail = error.error.detail;              // of RAISE: elsewhere it is a key
  if (error.error.cause == Cause::stale_plan) report.routine = "RevalidateCachedQuery";  // drivers prepare again when they see it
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
    report.constraint = found->constraint;
  }
  if (report.sqlstate == SqlState::check_violation && error.error.cause == Cause::none)
    report.constraint = error.error.about().name;  // of a domain
  report.message = sql::without_twin_marks(without_temporary_prefixes(std::move(report.message)));
  report.detail = without_temporary_prefixes(std::move(report.detail));
  return report;
}

}  // namespace ddb::pg
