#include "sql/read/text_table.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/hidden_names.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/read/row_checks.hpp"
#include "sql/read/text_cursor.hpp"
#include "sql/read/volatile_constraints.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql {

namespace {

/// FT9: the column of the table's own name is a pointer to the cursor, which SQL can neither make up nor store.
constexpr const char* cursor_pointer = "ddb text cursor";

struct CheckedTextCursor : TextCursor {
  using TextCursor::TextCursor;
  RowChecks checks;
};

TextTable& text_table(sqlite3_vtab* vtab) { return *static_cast<TextTable*>(vtab); }
CheckedTextCursor& text_cursor(sqlite3_vtab_cursor* cursor) { return *static_cast<CheckedTextCursor*>(cursor); }

/// If the query for documents has failed, the context knows better already.
int report_text(TextTable& table, const Error& error) {
  if (error.code == Code::failed && sqlite3_errcode(table.context->db) == SQLITE_INTERRUPT) return SQLITE_INTERRUPT;
  if (!table.context->error) table.context->error = error;
  return set_error(table.context->db, table, error);
}

int answer_text(TextTable& table, sqlite3_context* context, const Result<Value>& value) {
  if (value) return set_result(context, codec::to_view(*value)), SQLITE_OK;
  const int code = report_text(table, value.error());
  set_error(context, value.error());
  sqlite3_result_error_code(context, code);
  return code;
}

int text_connect(sqlite3* db, void* aux, int, const char* const*, sqlite3_vtab** vtab, char**) {
  const TextTable& made = *static_cast<const TextTable*>(aux);
  std::string sql =
      "CREATE TABLE x(" + declared_columns(made.table) + ", " + quote_name(made.table.name) + " HIDDEN, rank HIDDEN";
  if (has_key_column(made.table))
    for (const auto name : {internal::key_column, internal::row_column}) sql += ", " + quote_name(hidden_name(name)) + " HIDDEN";
  const int rc = sqlite3_declare_vtab(db, (sql + ")").c_str());
  if (rc == SQLITE_OK) *vtab = new TextTable{{}, made.context, made.table};
  return rc;
}

int text_best_index(sqlite3_vtab* vtab, sqlite3_index_info* info) {
  VolatileConstraints volatiles{text_table(vtab).table, *info};
  auto plan = plan_text(text_table(vtab).table, *info);
  if (!plan) return SQLITE_CONSTRAINT;
  plan->checks = volatiles.take(false);
  auto& plans = text_table(vtab).plans;
  auto known = std::ranges::find_if(plans, [&](const auto& one) { return *one == *plan; });
  if (known == plans.end()) known = plans.insert(known, std::make_unique<const TextPlan>(*std::move(plan)));
  info->idxNum = static_cast<int>(known - plans.begin());
  info->idxStr = const_cast<char*>((*known)->text.c_str());
  return SQLITE_OK;
}

/// Moves on to a row that passes the checks, which are all of its rowid.
int skip_failing_text(sqlite3_vtab_cursor* base, Result<void> moved) {
  CheckedTextCursor& cursor = text_cursor(base);
  const auto rowid = [&](uint32_t) { return ValueView{cursor.rowid()}; };
  while (moved && !cursor.checks.empty() && !cursor.at_end() && !cursor.checks.pass(rowid).value_or(false)) moved = cursor.next();
  return moved ? SQLITE_OK : report_text(text_table(base->pVtab), moved.error());
}

int text_filter(sqlite3_vtab_cursor* cursor, int plan, const char*, int count, sqlite3_value** arguments) {
  TextTable& table = text_table(cursor->pVtab);
  const std::span values{arguments, static_cast<size_t>(count)};
  text_cursor(cursor).checks.start(table.table, table.plans[plan]->checks, values);
  return skip_failing_text(cursor, text_cursor(cursor).filter(*table.plans[plan], values));
}

int text_next(sqlite3_vtab_cursor* cursor) { return skip_failing_text(cursor, text_cursor(cursor).next()); }

int text_column(sqlite3_vtab_cursor* base, sqlite3_context* context, int number) {
  TextTable& table = text_table(base->pVtab);
  TextCursor& cursor = text_cursor(base);
  const auto is = [&](TextColumn hidden) { return number - std::ssize(table.table.columns) == static_cast<int>(hidden); };
  if (is(TextColumn::itself)) return sqlite3_result_pointer(context, &cursor, cursor_pointer, nullptr), SQLITE_OK;
  if (is(TextColumn::rank)) return answer_text(table, context, cursor.rank());
  if (is(TextColumn::key))
    return answer_text(table, context, codec::Blob{*row_key_of(table.table, std::array{ValueView{cursor.rowid()}})});
  const auto values = cursor.document();
  if (!values) return answer_text(table, context, std::unexpected(values.error()));
  if (is(TextColumn::row)) return answer_text(table, context, codec::Blob{row_value(table.table, {cursor.rowid(), *values})});
  return set_result(context, (*values)[number]), SQLITE_OK;
}

/// Of the row that an outer join makes up there is no cursor, and the answer is NULL.
void text_function(sqlite3_context* context, int count, sqlite3_value** arguments) {
  auto* const cursor = static_cast<TextCursor*>(sqlite3_value_pointer(arguments[0], cursor_pointer));
  const std::string_view name = static_cast<const char*>(sqlite3_user_data(context));
  if (cursor == nullptr && sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
  if (cursor == nullptr)
    return set_error(context, {SqlState::invalid_parameter_value, std::string{name} + "() takes the table's name first"});
  const std::span rest{arguments + 1, static_cast<size_t>(count - 1)};
  TextTable& table = text_table(cursor->pVtab);
  if (name == "bm25") {
    std::vector<double> weights;
    for (sqlite3_value* weight : rest) weights.push_back(sqlite3_value_double(weight));
    const auto rank = cursor->bm25(weights);
    answer_text(table, context, rank ? Result<Value>{*rank} : std::unexpected(rank.error()));
    return;
  }
  std::vector<ValueView> values;
  for (sqlite3_value* value : rest) values.push_back(view_of(value));
  answer_text(table, context, cursor->show(name, values));
}

int text_find_function(sqlite3_vtab*, int, const char* name, void (**function)(sqlite3_context*, int, sqlite3_value**),
                       void** data) {
  for (const char* known : {"bm25", "highlight", "snippet"}) {
    if (!same_name(name, known)) continue;
    *function = text_function;
    *data = const_cast<char*>(known);
    return 1;
  }
  return find_volatile_mark(name, function);
}

const sqlite3_module text_module = [] {
  sqlite3_module module{};
  module.iVersion = 1;
  module.xConnect = text_connect;
  module.xDisconnect = [](sqlite3_vtab* vtab) { return delete &text_table(vtab), SQLITE_OK; };
  module.xBestIndex = text_best_index;
  module.xOpen = [](sqlite3_vtab* vtab, sqlite3_vtab_cursor** cursor) {
    return *cursor = new CheckedTextCursor{text_table(vtab)}, SQLITE_OK;
  };
  module.xClose = [](sqlite3_vtab_cursor* cursor) { return delete &text_cursor(cursor), SQLITE_OK; };
  module.xFilter = text_filter;
  module.xNext = text_next;
  module.xEof = [](sqlite3_vtab_cursor* cursor) -> int { return text_cursor(cursor).at_end(); };
  module.xColumn = text_column;
  module.xRowid = [](sqlite3_vtab_cursor* cursor, sqlite3_int64* id) { return *id = text_cursor(cursor).rowid(), SQLITE_OK; };
  module.xFindFunction = text_find_function;
  return module;
}();

}  // namespace

Result<void> register_text_table(ReadContext& context, const Table& table) {
  const int rc = sqlite3_create_module_v2(context.db, table.name.c_str(), &text_module, new TextTable{{}, &context, table},
                                          [](void* aux) { delete static_cast<TextTable*>(aux); });
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sqlite_error(context.db));
}

}  // namespace ddb::sql
