#include "sql/write/typed_values.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <deque>
#include <set>

#include "base/assert.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/unrefused_memory.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/tree/pattern.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

namespace {

/// The arguments of pg_typed() behind the value; none if the column converts nothing.
using TypedCall = build::Subtrees;

TypedCall typed_call(const Table& table, const Column* column) {
  if (column == nullptr || !conversion_for(table, *column, nullptr)) return {};
  return {build::text(type_of_column(table, *column)), build::text(column->name)};
}

Subtree converted(const Subtree& value, const TypedCall& call) {
  return call.empty() ? value : build::call(typed_function, {value, call[0], call[1]});
}

/// Adds the conversions of one change, which borrow it. It leaves malformed parts for SQLite to refuse.
class ValueWrapper {
 public:
  ValueWrapper(const ParsedStatement& s, const Table& table, Replacements& changes) : s_{s}, table_{table}, changes_{changes} {}

  void wrap(const DmlHead& head) {
    if (!is_typed(table_) || !ChangeClauses::fits(s_, head)) return;
    const ChangeClauses clauses{s_, head};
    if (clauses.source != nullptr) wrap_source(head, clauses);
    for (const SyntaxNodes& list : clauses.assignment_lists()) {
      for (const SyntaxNode* const assignment : list) {
        const AssignmentParts term{s_, *assignment};
        if (term.query != nullptr) wrap_query((*term.query)[0], calls_for(term.columns));
        else if (clauses.upserts.empty() || !takes_proposed(term))
          wrap_row(term.parts, kept_.emplace_back(calls_for(term.columns)));
      }
    }
  }

 private:
  using Calls = std::vector<TypedCall>;

  Calls calls_for(const std::vector<std::string>& columns) const {
    Calls calls;
    for (const std::string& name : columns) calls.push_back(typed_call(table_, table_.find_column(name)));
    return calls;
  }

  /// `a = excluded.a` is converted already, and upserts of that form need fewer requests.
  bool takes_proposed(const AssignmentParts& term) const {
    const SyntaxNode& value = term.value;
    return value.is(NodeKind::column) && value.token == value.span.first + 2 &&
           same_name(s_.name(value.span.first), "excluded") && same_name(s_.name(value.token), term.columns.front());
  }

  void wrap_source(const DmlHead& head, const ChangeClauses& clauses) {
    Calls& calls = kept_.emplace_back(calls_for(head.column_names));
    for (const Column& column : table_.columns)
      if (!head.has_columns && column.generated == Generated::no) calls.push_back(typed_call(table_, &column));
    if (clauses.values() == nullptr) return wrap_query(*clauses.source, calls);
    for (const SyntaxNode* const row : clauses.values()->children) wrap_row(row->children, calls);
  }

  void wrap_row(const SyntaxNodes& values, const Calls& calls) {
    for (size_t i = 0; i < std::min(values.size(), calls.size()); ++i)
      if (!calls[i].empty() && !equal_nocase(s_.cut(values[i]->span), "NULL"))
        changes_.wrap(*values[i], [&call = calls[i]](const Subtree& value) { return converted(value, call); });
  }

  void wrap_query(const SyntaxNode& query, const Calls& calls) {
    if (std::ranges::all_of(calls, &TypedCall::empty)) return;
    const std::vector<std::string> names = build::numbered_names(calls.size());
    build::Subtrees values = build::columns(names);
    for (size_t i = 0; i < calls.size(); ++i) values[i] = converted(values[i], calls[i]);
    // Without a WHERE, the ON of an upsert would belong to the FROM.
    changes_.replace(query, build::fill<"SELECT _1 FROM _2 WHERE 1">(
                                values, build::subquery(build::renamed_columns("$untyped", names, {s_, query}))));
  }

  const ParsedStatement& s_;
  const Table& table_;
  Replacements& changes_;
  std::deque<Calls> kept_;  // for the wrappers
};

}  // namespace

std::string typed_value(const Table& table, const Column& column, const std::string& value) {
  const TypedCall call = typed_call(table, is_typed(table) ? &column : nullptr);
  return call.empty() ? value : fmt::format(" {}({}, {}, {})", typed_function, value, print(call[0]), print(call[1]));
}

StatementPtr with_typed_values(const ParsedStatement& s, const DmlHead& change, const Table& table) {
  Replacements changes{s};
  ValueWrapper wrapper{s, table, changes};
  wrapper.wrap(change);
  return changes.empty() ? nullptr : changes.statement();
}

StatementPtr with_typed_body(const ParsedStatement& trigger, const Schema& schema) {
  Replacements changes{trigger};
  std::deque<ValueWrapper> wrappers;
  for (const TokenSpan statement : parse_trigger(trigger).body) {
    const DmlHead change = parse_head(trigger, statement).dml;
    if (const Table* const table = change.target.empty() ? nullptr : schema.find_table(change.table))
      wrappers.emplace_back(trigger, *table, changes).wrap(change);
  }
  return changes.statement();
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
