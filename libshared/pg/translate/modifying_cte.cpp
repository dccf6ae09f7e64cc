#include "pg/translate/modifying_cte.hpp"

#include <fmt/format.h>

#include <cmath>

#include "pg/query/callee.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

/// Whether the statement uses the table other than as the target of an INSERT.
bool reads(std::string_view sql, std::string_view table) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const bool target = i > 0 && s.is(i - 1, "INTO");
    if (!target && s.is_name(i) && !s.symbol(i + 1, ".") && sql::same_name(s.name(i), table)) return true;
  }
  return false;
}

bool returns(std::string_view change) {
  const sql::ParsedStatement s = sql::parse_statement(change);
  return sql::find_word(s, {0, s.tokens.size()}, "RETURNING") < s.tokens.size();
}

std::string literal_of(const codec::Value& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return fmt::format("{}", *integer);
  if (const auto* text = std::get_if<std::string>(&value)) return sql::quote_text(*text);
  if (const auto* real = std::get_if<double>(&value))
    return std::isfinite(*real) ? fmt::format("{:.17e}", *real) : fmt::format("pg_float8('{}')", *real);
  return codec::is_null(codec::to_view(value)) ? "NULL" : sql::shown(value);
}

/// Returns a query that yields these rows.
std::string written(const ChangedRows& rows) {
  std::string out = rows.rows.empty() || rows.columns.empty() ? "SELECT NULL" : "VALUES ";
  if (out != "VALUES ") {
    for (size_t i = 1; i < rows.columns.size(); ++i) out += ", NULL";
    return out + " WHERE 0";
  }
  for (size_t row = 0; row < rows.rows.size(); ++row) {
    out += row == 0 ? "(" : ", (";
    for (size_t i = 0; i < rows.rows[row].size(); ++i) out += (i == 0 ? "" : ", ") + literal_of(rows.rows[row][i]);
    out += ")";
  }
  return out;
}

std::string columns_of(const ChangedRows& rows) {
  std::string out;
  for (const std::string& column : rows.columns) out += (out.empty() ? "(" : ", ") + sql::quote_name(column);
  return out.empty() ? out : out + ")";
}

}  // namespace

std::optional<ModifyingCte> ModifyingCte::of(std::string_view sql) {
  if (!sql::equal_nocase(sql.substr(0, 4), "WITH")) return std::nullopt;
  const sql::ParsedStatement s = sql::parse_statement(sql);
  ModifyingCte out;
  size_t at = s.is(1, "RECURSIVE") ? 2 : 1;
  out.recursive_ = at == 2;
  bool changes = false;
  for (bool more = true; more; ++at) {
    Part part;
    size_t end = at + 1;
    if (s.symbol(end, "(")) end = sql::skip_parentheses(s, end, s.tokens.size());
    part.name = s.cut({at, end});
    while (end < s.tokens.size() && !s.symbol(end, "(")) ++end;  // AS [NOT] MATERIALIZED
    if (end >= s.tokens.size()) return std::nullopt;
    const size_t close = sql::skip_parentheses(s, end, s.tokens.size());
    part.body = s.cut({end + 1, close - 1});
    if (s.is(end + 1, "INSERT") || s.is(end + 1, "UPDATE") || s.is(end + 1, "DELETE"))
      part.changed = sql::parse_statement(part.body).head.dml.table;
    changes = changes || !part.changed.empty();
    out.parts_.push_back(std::move(part));
    at = close;
    more = s.symbol(at, ",");
    if (!more) break;
  }
  if (!changes || at >= s.tokens.size()) return std::nullopt;
  out.main_ = s.cut({at, s.tokens.size()});
  return out;
}

/// A later part changes a table that this query reads, and its rows may be wanted after that.
bool ModifyingCte::outlives_its_rows(size_t query) const {
  const std::string name = sql::parse_statement(parts_[query].name).name(0);
  bool changed = false, passed_on = false;
  for (const Part& part : std::span{parts_}.subspan(query + 1)) {
    const bool wants_it = reads(part.body, name);
    if (wants_it && changed) return true;
    passed_on = passed_on || (wants_it && part.changed.empty());
    changed = changed || (!part.changed.empty() && reads(parts_[query].body, part.changed));
  }
  return changed && (passed_on || reads(main_, name));
}

/// The query gives other values each time, and more than one of the statements that run may read it.
bool ModifyingCte::draws_for_several(size_t query) const {
  const std::string name = sql::parse_statement(parts_[query].name).name(0);
  const auto later = std::span{parts_}.subspan(query + 1);
  return queries::draws(parts_[query].body) &&
         std::ranges::any_of(later, [&](const Part& part) { return reads(part.body, name); });
}

SqlResult<std::string> ModifyingCte::rest(const std::function<SqlResult<ChangedRows>(const std::string&)>& run) const {
  std::string with = recursive_ ? "WITH RECURSIVE " : "WITH ";
  for (size_t i = 0; i < parts_.size(); ++i) {
    const auto& [name, body, changed] = parts_[i];
    std::string query = body;
    std::string columns;
    if (!changed.empty() || outlives_its_rows(i) || draws_for_several(i)) {
      const auto reads_it = [&](const Part& later) { return reads(later.body, changed); };
      const bool read_later =
          !changed.empty() && (reads(main_, changed) || std::ranges::any_of(std::span{parts_}.subspan(i + 1), reads_it));
      if (read_later && !returns(body)) query += " RETURNING 1";  // to tell whether it changes anything
      auto rows = run(changed.empty() ? fmt::format("{}{}{} AS ({}) SELECT * FROM {}", with, i == 0 ? "" : ", ", name, body,
                                                    sql::quote_name(sql::parse_statement(name).name(0)))
                      : i == 0        ? query
                                      : fmt::format("{} {}", with, query));
      if (!rows) return std::unexpected(rows.error());
      if (read_later && !rows->rows.empty())
        return refuse("0A000", "reading " + changed + " beside a part of WITH that changes it is not supported",
                      "read it in a part before that one");
      query = written(*rows);
      if (!name.ends_with(')')) columns = columns_of(*rows);
    }
    with += fmt::format("{}{}{} AS ({})", i == 0 ? "" : ", ", name, columns, query);
  }
  return with + " " + main_;
}

}  // namespace ddb::pg
