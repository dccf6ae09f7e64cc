#include "pg/execute/modifying_ctes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

#include "pg/translate/routine.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

std::string literal_of(const codec::Value& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return fmt::format("{}", *integer);
  if (const auto* text = std::get_if<std::string>(&value)) return sql::quote_text(*text);
  if (const auto* real = std::get_if<double>(&value))
    return std::isfinite(*real) ? fmt::format("{:.17e}", *real) : fmt::format("pg_float8('{}')", *real);
  return codec::is_null(codec::to_view(value)) ? "NULL" : sql::shown(value);
}

/// Returns a query that yields these rows.
std::string written(const ChangedRows& rows) {
  if (rows.rows.empty() || rows.columns.empty())
    return fmt::format("SELECT {} WHERE 0",
                       fmt::join(std::vector<std::string_view>(std::max<size_t>(rows.columns.size(), 1), "NULL"), ", "));
  std::string out;
  for (const auto& row : rows.rows)
    queries::append(out, fmt::format("({})", fmt::join(row | std::views::transform(literal_of), ", ")));
  return "VALUES " + out;
}

/// The relation that a part changes.
class ChangedRelation {
 public:
  /// `name`: empty for a part that is a query.
  ChangedRelation(const sql::Schema& schema, const std::string& name)
      : schema_{schema}, table_{schema.find_table(name)}, is_none_{name.empty()} {}

  bool is_stored() const { return !is_none_ && !is_temporary(); }
  /// Whether a snapshot hides the changes of its rows.
  bool has_versions() const { return !is_temporary() && (table_ == nullptr || !table_->text); }
  /// Whether the queries of the part that changes it read the snapshot.
  bool lets_part_read_snapshot() const {
    const auto is_program = [](const sql::Trigger* trigger) { return trigger_command(*trigger).has_value(); };
    return is_none_ || (table_ != nullptr && !table_->text && std::ranges::all_of(schema_.triggers_of(table_->name), is_program));
  }

 private:
  bool is_temporary() const { return table_ != nullptr && table_->id >= temporary_ids; }

  const sql::Schema& schema_;
  const sql::Table* table_;
  bool is_none_;
};

}  // namespace

SqlResult<std::string> after_changes(const queries::Written& statement, const sql::Schema& schema, const RunPart& run) {
  const sql::ParsedStatement s = sql::parse_statement(statement.sql);
  std::vector<ChangedRelation> targets;
  for (const queries::WithPart& part : statement.modifying_ctes) targets.emplace_back(schema, sql::unquote(part.changed));
  targets.emplace_back(schema, s.head.dml.table);
  std::span<const ChangedRelation> later{targets};
  std::string with;  // the parts so far
  size_t at = 0;
  for (const queries::WithPart& part : statement.modifying_ctes) {
    size_t open = sql::find_word(s, {at, s.tokens.size()}, "AS");
    while (!s.symbol(open, "(")) ++open;
    const size_t behind = sql::skip_parentheses(s, open, s.tokens.size());
    const std::string head{s.cut({std::exchange(at, behind), open})};  // from WITH or a comma on
    std::string body{s.cut({open + 1, behind - 1})};
    const bool has_versions = later.front().has_versions();
    later = later.subspan(1);
    if (part.runs_first) {
      const bool would_show =
          part.is_read_later && !(has_versions && std::ranges::all_of(later, &ChangedRelation::lets_part_read_snapshot));
      if (would_show && !part.returns) body += " RETURNING 1";  // to tell whether it changes anything
      const auto rows =
          run(part.changed.empty() ? fmt::format("{}{} ({}) SELECT * FROM {}", with, head, body, part.name)
              : with.empty()       ? body
                                   : fmt::format("{} {}", with, body),
              std::ranges::any_of(later, &ChangedRelation::is_stored) ? sql::NextPart::change : sql::NextPart::query);
      if (!rows) return std::unexpected(rows.error());
      if (would_show && !rows->rows.empty())
        return refuse("0A000",
                      "reading " + sql::unquote(part.changed) + " beside a part of WITH that changes it is not supported",
                      "read it in a part before that one");
      body = written(*rows);
    }
    with += fmt::format("{} ({})", head, body);
  }
  return fmt::format("{} {}", with, s.cut({at, s.tokens.size()}));
}

}  // namespace ddb::pg
