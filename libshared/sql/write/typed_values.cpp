#include "sql/write/typed_values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include <algorithm>
#include <set>

#include "base/assert.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/unrefused_memory.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::sql {

namespace {

/// The texts around a value. Both are empty if its column converts nothing.
struct TypedCall {
  TypedCall(const Table& table, const Column* column) {
    if (column == nullptr || !conversion_for(table, *column, nullptr)) return;
    before = fmt::format(" {}(", typed_function);
    after = fmt::format(", {}, {})", quote_text(type_of_column(table, *column)), quote_text(column->name));
  }
  std::string before, after;
};

/// Adds the conversions of one change to `edits`. It leaves malformed parts for SQLite to refuse.
class ValueWrapper {
 public:
  ValueWrapper(const ParsedStatement& s, const Table& table, Edits& edits) : s_{s}, table_{table}, edits_{edits} {}

  void wrap(const DmlHead& change) {
    if (!change.source.empty() && !change.default_values) wrap_source(change);
    for (const TokenSpan list : set_lists(s_, change)) {
      for (const SetTerm& term : set_terms(s_, list)) {
        if (!term.query.empty()) wrap_query({term.query.first + 1, term.query.last - 1}, calls_for(term.columns));
        else if (change.upsert.empty() || !takes_proposed(term)) wrap_row(term.parts, calls_for(term.columns));
      }
    }
  }

 private:
  using Calls = std::vector<TypedCall>;

  Calls calls_for(const std::vector<std::string>& columns) const {
    Calls calls;
    for (const std::string& name : columns) calls.emplace_back(table_, table_.find_column(name));
    return calls;
  }

  /// `a = excluded.a` is converted already, and upserts of that form need fewer requests.
  bool takes_proposed(const SetTerm& term) const {
    const size_t at = term.value.first;
    return term.value.last == at + 3 && s_.is(at, "excluded") && s_.symbol(at + 1, ".") &&
           same_name(s_.name(at + 2), term.columns.front());
  }

  void wrap_source(const DmlHead& insert) {
    Calls calls = calls_for(insert.column_names);
    for (const Column& column : table_.columns)
      if (!insert.has_columns && column.generated == Generated::no) calls.emplace_back(table_, &column);
    if (insert.rows.empty() || insert.rows.back().last + 1 != insert.source.last) return wrap_query(insert.source, calls);
    for (const TokenSpan row : insert.rows) wrap_row(split_row(s_, row), calls);
  }

  void wrap_row(const std::vector<TokenSpan>& values, const Calls& calls) {
    for (size_t i = 0; i < std::min(values.size(), calls.size()); ++i)
      if (!calls[i].before.empty() && !equal_nocase(s_.cut(values[i]), "NULL"))
        enclose(values[i], calls[i].before, calls[i].after);
  }

  void wrap_query(TokenSpan query, const Calls& calls) {
    std::vector<std::string> names, values;
    for (const TypedCall& call : calls) {
      names.push_back(fmt::format("\"${}\"", names.size()));
      values.push_back(call.before + names.back() + call.after);
    }
    if (names == values) return;
    enclose(query, fmt::format(R"( SELECT {} FROM (WITH "$untyped"({}) AS ()", fmt::join(values, ","), fmt::join(names, ", ")),
            R"() SELECT * FROM "$untyped") WHERE true )");
  }

  void enclose(TokenSpan span, const std::string& before, const std::string& after) {
    if (span.empty()) return;
    edits_.insert(s_.tokens[span.first].offset, before);
    edits_.insert(s_.tokens[span.last - 1].end(), after);
  }

  const ParsedStatement& s_;
  const Table& table_;
  Edits& edits_;
};

}  // namespace

std::string typed_value(const Table& table, const Column& column, const std::string& value) {
  const TypedCall call{table, is_typed(table) ? &column : nullptr};
  return call.before + value + call.after;
}

std::optional<std::string> with_typed_values(const ParsedStatement& s, const DmlHead& change, const Table& table) {
  Edits edits{s.text};
  if (is_typed(table)) ValueWrapper{s, table, edits}.wrap(change);
  return edits.empty() ? std::nullopt : std::optional{edits.apply()};
}

std::string with_typed_body(const std::string& trigger, const Schema& schema) {
  const ParsedStatement s = parse_statement(trigger);
  Edits edits{s.text};
  for (const TokenSpan statement : parse_trigger(s).body) {
    const DmlHead change = parse_head(s, statement).dml;
    const Table* const table = change.target.empty() ? nullptr : schema.find_table(change.table);
    if (table != nullptr && is_typed(*table)) ValueWrapper{s, *table, edits}.wrap(change);
  }
  return edits.apply();
}

std::string with_converted_defaults(const Table& table, std::string create) {
  if (!is_typed(table)) return create;
  const ParsedStatement s = parse_statement(create);
  Edits edits{s.text};
  const TableDescriptor declared = TableDescriptor::decode(create);
  for (const Column& column : table.columns) {
    if (!s.is(1, "TABLE") || column.default_sql.empty() || column.id == table.rowid_alias) continue;
    const TokenSpan span = declared.column(column.name).default_value;
    if (span.empty()) continue;
    const bool is_text = s.is_identifier(span.first) &&  // but in parentheses it would be a column
                         !s.is_any(span.first, {"NULL", "TRUE", "FALSE", "CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"});
    const std::string value = is_text ? quote_text(s.name(span.first)) : std::string{s.cut(span)};
    edits.replace(s.tokens[span.first].offset, s.tokens[span.last - 1].end(), "(" + typed_value(table, column, value) + ")");
  }
  return edits.apply();
}

bool reads_untyped(const ParsedStatement& s, const Schema& schema) {
  std::set<uint64_t> seen;
  std::vector<const View*> views;
  const auto names_untyped = [&](const ParsedStatement& text) {
    return std::ranges::any_of(sources_of(text), [&](const SourceName& source) {
      const std::string name = text.name(source.name);
      if (const View* const view = schema.find_view(name); view != nullptr && seen.insert(view->id).second) views.push_back(view);
      const Table* const table = schema.find_table(name);
      return table != nullptr && !is_typed(*table);
    });
  };
  bool found = names_untyped(s);
  for (size_t i = 0; !found && i < views.size(); ++i) found = names_untyped(parse_statement(views[i]->sql));
  return found;
}

TypedFunction& TypedFunction::add_to(sqlite3* db) {
  const UnrefusedMemory unrefused;
  auto* const function = std::make_unique<TypedFunction>().release();
  const auto body = [](sqlite3_context* context, int, sqlite3_value** arguments) {
    static_cast<TypedFunction*>(sqlite3_user_data(context))->call(context, arguments);
  };
  const auto destroy = [](void* owned) { std::default_delete<TypedFunction>{}(static_cast<TypedFunction*>(owned)); };
  DDB_ASSERT(sqlite3_create_function_v2(db, typed_function.data(), 3, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS,
                                        function, body, nullptr, nullptr, destroy) == SQLITE_OK);
  return *function;
}

void TypedFunction::use_schema(const Schema& schema) {
  schema_ = &schema;
  conversions_.clear();
}

void TypedFunction::call(sqlite3_context* context, sqlite3_value** arguments) {
  constexpr size_t conversions_max = 4096;
  const auto text = [&](int i) {
    const ValueView value = view_of(arguments[i]);
    return std::holds_alternative<std::string_view>(value) ? std::get<std::string_view>(value) : "";
  };
  if (conversions_.size() > conversions_max) conversions_.clear();
  auto known = conversions_.find(text(1));
  if (known == conversions_.end()) known = conversions_.emplace(text(1), conversion_to(text(1), schema_)).first;
  if (!known->second) return sqlite3_result_value(context, arguments[0]);
  auto converted = known->second(view_of(arguments[0]));
  if (converted) return set_result(context, codec::to_view(*converted));
  // SQLite's programs may keep times as numbers, of days or of seconds, and expect to read those again.
  const int kind = sqlite3_value_type(arguments[0]);
  if ((kind == SQLITE_INTEGER || kind == SQLITE_FLOAT) && converted.error().sqlstate == "22007")
    return sqlite3_result_value(context, arguments[0]);
  converted.error().error.message.insert(0, fmt::format("column {}: ", text(2)));
  set_error(context, from_sql_error(std::move(converted.error())));
}

}  // namespace ddb::sql
