// Triggers that are programs (firings.hpp).
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/block_run.hpp"
#include "pg/translate/plpgsql.hpp"
#include "pg/type/array.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

using codec::Value;

/// As SQL has it.
std::string value_written(const Value& value) {
  if (const auto* const number = std::get_if<int64_t>(&value)) return std::to_string(*number);
  if (const auto* const real = std::get_if<double>(&value)) return fmt::format("{:.17g}", *real);
  if (const auto* const text = std::get_if<std::string>(&value)) return sql::quote_text(*text);
  const auto* const blob = std::get_if<codec::Blob>(&value);
  return blob == nullptr ? "NULL" : "x'" + to_hex(blob->bytes) + "'";
}

/// ON CONFLICT and RETURNING, which are for what the program makes of a row.
std::string behind_rows(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  size_t first = s.head.dml.returning.empty() ? s.tokens.size() : s.head.dml.returning.first - 1;
  for (size_t i = 1, depth = 0; i < first; ++i) {
    depth += s.symbol(i, "(") ? 1 : s.symbol(i, ")") ? SIZE_MAX : 0;
    if (depth == 0 && s.is(i, "ON") && s.is(i + 1, "CONFLICT")) first = i;
  }
  return first >= s.tokens.size() ? std::string{} : " " + std::string{s.cut({first, s.tokens.size()})};
}

/// What writes a row as the program has returned it, in place of the statement that was to.
std::string change_text(std::string_view operation, const sql::Table& table, const Firing& firing, const std::vector<Value>& row,
                        const std::string& behind) {
  std::string names, values, sets, key;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const sql::Column& column = table.columns[i];
    const std::string name = sql::quote_name(column.name);
    const bool in_key =
        std::ranges::any_of(table.primary_key, [&](const sql::KeyColumn& part) { return part.column == column.id; });
    if (in_key && i < firing.old_row.size())
      key += (key.empty() ? "" : " AND ") + name + " IS " + value_written(firing.old_row[i]);
    if (column.generated != sql::Generated::no || i >= row.size()) continue;
    if (column.id == table.rowid_alias && operation == "INSERT" && row[i] == Value{int64_t{-1}}) continue;  // it is drawn
    names += (names.empty() ? "" : ", ") + name;
    values += (values.empty() ? "" : ", ") + value_written(row[i]);
    sets += (sets.empty() ? "" : ", ") + name + " = " + value_written(row[i]);
  }
  const std::string called = sql::quote_name(table.name);
  if (operation == "INSERT") return "INSERT INTO " + called + " (" + names + ") VALUES (" + values + ")" + behind;
  if (operation == "DELETE") return "DELETE FROM " + called + " WHERE " + key + behind;
  return "UPDATE " + called + " SET " + sets + " WHERE " + key + behind;
}

/// UPDATE OF a, b is about a statement that sets one of these.
bool sets_any(const sql::ParsedStatement& change, std::string_view event) {
  const sql::ParsedStatement columns = sql::parse_statement(event);
  const sql::TokenSpan set = change.head.dml.set;
  if (columns.tokens.size() < 3 || change.symbol(set.first, "(")) return true;
  for (size_t i = 2; i < columns.tokens.size(); i += 2)
    for (size_t at = set.first; at < set.last; ++at)
      if (change.is_name(at) && change.symbol(at + 1, "=") && sql::same_name(change.name(at), columns.name(i))) return true;
  return false;
}

/// INSERT ... ON CONFLICT DO UPDATE is an UPDATE, too.
bool concerns(const sql::ParsedStatement& change, std::string_view event, std::string_view operation) {
  const sql::DmlHead& head = change.head.dml;
  if (change.head.kind == sql::StatementKind::erase) return operation == "DELETE";
  if (change.head.kind == sql::StatementKind::update) return operation == "UPDATE" && sets_any(change, event);
  return operation == "INSERT" || (operation == "UPDATE" && find_word(change, head.upsert, "UPDATE") < head.upsert.last);
}

/// Rows of several statements as those of one.
class SameColumns final : public sql::RowSink {
 public:
  explicit SameColumns(sql::RowSink& to) : to_{to} {}
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    return std::exchange(told_, true) ? Result<void>{} : to_.columns(columns);
  }
  Result<void> row(std::span<const sql::ValueView> values) override { return to_.row(values); }

 private:
  sql::RowSink& to_;
  bool told_ = false;
};

}  // namespace

/// A new row has its number before a trigger sees it.
SqlResult<std::vector<Value>> Backend::numbered(const sql::Table& table, std::vector<Value> row) {
  const size_t key = table.rowid_alias == 0 ? row.size() : table.position(table.rowid_alias);
  if (key >= row.size() || row[key].index() != 0 || table.id >= temporary_ids) return row;
  ReturnedRows drawn;
  const auto done = session_->execute("SELECT " + nextval_text(sequence_name(table.name, table.columns[key].name)), {}, drawn);
  if (!done) return std::unexpected(done.error());
  row[key] = drawn.kept.rows.at(0).at(0);
  return row;
}

/// Runs its program. nullopt: that has returned no row.
SqlResult<std::optional<std::vector<Value>>> Backend::fire(const Firing& firing) {
  const auto schema = with_temporaries();
  const auto found =
      std::ranges::find_if(schema->triggers, [&](const auto& one) { return sql::same_name(one.second.name, firing.trigger); });
  const auto command = found == schema->triggers.end() ? std::nullopt : trigger_command(found->second);
  const auto routine = command ? Routine::find(*schema, command->function, 0) : std::nullopt;
  const sql::Table* const table = found == schema->triggers.end() ? nullptr : schema->find_table(found->second.table);
  if (!routine || table == nullptr) return refuse("42883", "trigger " + firing.trigger + " has no function any more");
  for (const auto* const row : {&firing.old_row, &firing.new_row})
    if (!row->empty() && row->size() != table->columns.size())
      return refuse("55000", "trigger " + command->name + " was made when table " + table->name + " had other columns",
                    "make it anew");
  const std::string arguments = array_text({command->arguments.begin(), command->arguments.end()});
  const Place place = place_of(*schema, table->name);
  BlockRun run{*this, &*routine};
  for (const auto& [name, value] : {std::pair<const char*, std::string>{"tg_op", operation_of(firing.trigger)},
                                    {"tg_name", command->name},
                                    {"tg_when", command->timing},
                                    {"tg_level", firing.each_row ? "ROW" : "STATEMENT"},
                                    {"tg_table_name", std::string{place.name}},
                                    {"tg_relname", std::string{place.name}},
                                    {"tg_table_schema", std::string{place.schema}}})
    run.define({name, "text", {}}, value);
  run.define({"tg_nargs", "int", {}}, static_cast<int64_t>(command->arguments.size()));
  run.define({"tg_argv", "text[]", {}}, arguments);
  run.define_row("old", *table, firing.old_row);  // of an INSERT all its columns are NULL
  const bool numbers = command->timing == "BEFORE" && operation_of(firing.trigger) == "INSERT";
  auto row = numbers ? numbered(*table, firing.new_row) : SqlResult<std::vector<Value>>{firing.new_row};
  if (!row) return std::unexpected(row.error());
  run.define_row("new", *table, *std::move(row));
  auto returned = run_routine(run, *routine);
  if (!returned) return std::unexpected(returned.error());
  if (returned->rows.empty() || returned->columns.size() != table->columns.size()) return std::nullopt;
  const auto is_null = [](const codec::Value& value) { return value.index() == 0; };
  if (std::ranges::all_of(returned->rows.front(), is_null)) return std::nullopt;  // NEW of a DELETE
  return std::move(returned->rows.front());
}

StatementTriggers Backend::triggers_around(std::string_view change) {
  StatementTriggers out;
  if (!fires_) return out;
  const sql::ParsedStatement s = sql::parse_statement(change);
  const auto schema = with_temporaries();
  for (const auto& [id, trigger] : schema->triggers) {
    if (!sql::same_name(trigger.table, s.head.dml.table) || firings_.passed.contains(trigger.name)) continue;
    const auto command = trigger_command(trigger);
    if (!command || command->each_row) continue;
    const std::string operation = operation_of(trigger.name);
    const auto event = std::ranges::find_if(
        command->events, [&](const std::string& one) { return sql::equal_nocase(one.substr(0, operation.size()), operation); });
    if (event != command->events.end() && concerns(s, *event, operation))
      (command->timing == "BEFORE" ? out.before : out.after).push_back(trigger.name);
  }
  // By name, and where a row may be inserted or updated, the INSERT is outside.
  const auto inserts_first = [](const std::string& name) { return std::pair{operation_of(name), name}; };
  const auto inserts_last = [](const std::string& name) { return std::pair{operation_of(name) == "INSERT", name}; };
  std::ranges::sort(out.before, {}, inserts_first);
  std::ranges::sort(out.after, {}, inserts_last);
  return out;
}

SqlResult<void> Backend::fire_all(const std::vector<std::string>& triggers) {
  for (const std::string& trigger : triggers) {
    session_->note_effect();
    auto fired = fire({.trigger = trigger, .each_row = false});
    if (!fired) return fired.error().position.reset(), std::unexpected(fired.error());
  }
  return {};
}

SqlResult<void> Backend::run_fired(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows,
                                   sql::StatementResult& result, const StatementTriggers& around) {
  SameColumns sink{rows};
  const std::string behind = behind_rows(statement.sql());
  for (const Firing& firing : firings_.take()) {
    auto returned = fire(firing);
    if (!returned) return returned.error().position.reset(), std::unexpected(returned.error());
    const auto schema = with_temporaries();
    const auto found =
        std::ranges::find_if(schema->triggers, [&](const auto& one) { return sql::same_name(one.second.name, firing.trigger); });
    const auto command = found == schema->triggers.end() ? std::nullopt : trigger_command(found->second);
    const sql::Table* const table = found == schema->triggers.end() ? nullptr : schema->find_table(found->second.table);
    if (!firing.each_row || !command || command->timing != "BEFORE" || table == nullptr || !*returned) continue;
    const std::string operation = operation_of(firing.trigger);
    const bool own = sql::same_name(sql::parse_statement(statement.sql()).head.dml.table, table->name);
    const auto change = Statement::of_sql(change_text(operation, *table, firing, **returned, own ? behind : ""));
    const size_t taken = sql::parameter_names(sql::parse_statement(change->sql())).size();
    const Firings::Pass pass{firings_, around};
    const bool first = firings_.passed.insert(firing.trigger).second;
    auto done = execute_sql(*change, parameters.first(std::min(taken, parameters.size())), sink);
    if (first) firings_.passed.erase(firing.trigger);
    if (!done) return std::unexpected(done.error());
    if (own) result.changes += done->changes, result.rows += done->rows;
  }
  return {};
}

}  // namespace ddb::pg
