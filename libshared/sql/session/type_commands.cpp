#include "sql/session/type_commands.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "sql/parse/sql_error.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

namespace {

/// Takes the rows of query(), and reports each value that its column's conversion changes or refuses.
class MistypedValues final : public RowSink {
 public:
  using Report =
      std::function<Result<void>(const ValueView& rowid, const Column&, const ValueView& stored, const SqlResult<Value>&)>;

  MistypedValues(const Table& table, const Schema& schema, Report report) : table_{table}, report_{std::move(report)} {
    for (const Column& column : table.columns) conversions_.push_back(conversion_for(table, column, &schema));
  }

  std::string query() const {
    const std::string rowid = rowid_name(table_);
    std::vector<std::string> names;
    for (const Column& column : table_.columns) names.push_back(quote_name(column.name));
    if (!rowid.empty()) names.push_back(quote_name(rowid));
    return fmt::format("SELECT {} FROM main.{}", fmt::join(names, ", "), quote_name(table_.name));
  }

  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override {
    const ValueView rowid = values.size() > conversions_.size() ? values.back() : ValueView{};
    for (size_t i = 0; i < conversions_.size(); ++i) {
      if (!conversions_[i]) continue;
      const auto converted = conversions_[i](values[i]);
      if (converted && !differs(table_.columns[i], values[i], *converted)) continue;
      if (auto reported = report_(rowid, table_.columns[i], values[i], converted); !reported) return reported;
    }
    return {};
  }

 private:
  const Table& table_;
  const Report report_;
  std::vector<Conversion> conversions_;  // by position
};

}  // namespace

SqlResult<TypeCommands::Tables> TypeCommands::tables_of(const PragmaHead& pragma) const {
  Tables tables;
  if (!pragma.assigns) {
    for (const auto& [id, table] : schema_->tables) tables.push_back(&table);
  } else if (const Table* const only = schema_->find_table(pragma.value)) {
    tables.push_back(only);
  } else {
    const ParsedStatement list = parse_statement(pragma.value);
    for (const TokenSpan name : split_row(list, list.all())) {
      const Table* const table = schema_->find_table(name.last == name.first + 1 ? list.name(name.first) : list.cut(name));
      if (table == nullptr) return refuse(no_such_table(list.cut(name)));
      if (std::ranges::count(tables, table) == 0) tables.push_back(table);
    }
  }
  std::erase_if(tables, [](const Table* table) { return table->text.has_value(); });
  return tables;
}

Executed TypeCommands::run(const std::string& sql) {
  Delivery none;
  return execute_(sql, none);
}

Executed TypeCommands::check(const ParsedStatement& s, Delivery& delivery) {
  const auto tables = tables_of(s.head.pragma);
  if (!tables) return std::unexpected(tables.error());
  const std::vector<ColumnInfo> columns{{"table", "TEXT"}, {"rowid", "INTEGER"}, {"column", "TEXT"},
                                        {"value", "TEXT"}, {"repaired", "TEXT"}, {"error", "TEXT"}};
  if (auto told = delivery.columns(columns); !told) return std::unexpected(to_sql_error(told.error()));
  for (const Table* const table : *tables) {
    const auto report = [&](const ValueView& rowid, const Column& column, const ValueView& stored,
                            const SqlResult<Value>& right) {
      return delivery.row(std::array<ValueView, 6>{table->name, rowid, column.name, stored,
                                                   right ? codec::to_view(*right) : ValueView{},
                                                   right ? ValueView{} : ValueView{right.error().error.message}});
    };
    MistypedValues values{*table, *schema_, report};
    Delivery rows{values};
    if (auto read = execute_(values.query(), rows); !read) return read;
  }
  return delivery.finish(Outcome{result_of(s)});
}

SqlResult<Outcome> TypeCommands::repair(const ParsedStatement& s) {
  if (auto may = privileges_.check_superuser("PRAGMA type_repair"); !may) return std::unexpected(may.error());
  if (s.head.pragma.value.empty()) return refuse("type_repair takes tables: PRAGMA type_repair = 'visit, guest'", Code::usage);
  const auto tables = tables_of(s.head.pragma);
  if (!tables) return std::unexpected(tables.error());
  const Restore keys{settings_.foreign_keys, false};  // ON UPDATE SET NULL must not act on another spelling of a key
  const bool had_triggers = work_.stages().uses_triggers(), was_replica = work_.triggers().acts_as_replica();
  if (auto off = executor_.use_triggers(false); !off) return std::unexpected(to_sql_error(off.error()));
  auto rows = repair_all(*tables);
  if (!rows) (void)run("ROLLBACK");
  if (auto on = executor_.use_triggers(had_triggers, was_replica); !on) return std::unexpected(to_sql_error(on.error()));
  if (!rows) return std::unexpected(rows.error());
  return Outcome{result_of(s), {{"table", "TEXT"}, {"rows", "INTEGER"}}, *std::move(rows)};
}

SqlResult<OwnedRows> TypeCommands::repair_all(const Tables& tables) {
  if (auto begun = run("BEGIN"); !begun) return std::unexpected(begun.error());
  const auto before = count_orphans(tables);
  if (!before) return std::unexpected(before.error());
  OwnedRows rows;
  for (const Table* const table : tables) {
    const auto changed = repair_one(*table);
    if (!changed) return std::unexpected(changed.error());
    rows.push_back({table->name, *changed});
  }
  const auto after = count_orphans(tables);
  if (!after) return std::unexpected(after.error());
  for (const auto& [child, count] : *after)
    if (count > before->at(child))
      return refuse(SqlState::foreign_key_violation,
                    fmt::format("FOREIGN KEY constraint failed in table {}: name it and its parents in one type_repair", child));
  if (auto committed = run("COMMIT"); !committed) return std::unexpected(committed.error());
  return rows;
}

/// Returns the number of changed rows. It assigns only the columns that need it, because an UPDATE of keys costs more.
SqlResult<int64_t> TypeCommands::repair_one(const Table& table) {
  std::set<uint32_t> mistyped;
  const auto note = [&](const ValueView&, const Column& column, const ValueView&, const SqlResult<Value>& right) -> Result<void> {
    mistyped.insert(column.id);
    if (right) return {};
    return fail(sqlstate(from_sql_error(right.error())), fmt::format("table {}, {}", table.name, right.error().error.message),
                "PRAGMA type_check lists such values: change or delete them first");
  };
  MistypedValues values{table, *schema_, note};
  Delivery rows{values};
  if (auto read = execute_(values.query(), rows); !read) return std::unexpected(read.error());
  const auto schema = txn_.present_schema();
  if (const Table* const now = schema->find_table(table.name); now == nullptr || now->sql != table.sql)
    return refuse("table " + table.name + " has changed meanwhile", Code::conflict);

  const std::string name = "main." + quote_name(table.name);
  Table typed = table;
  if (!is_typed(table)) {
    typed.sql = with_typed_mark(table.sql);
    if (auto marked = run(fmt::format("ALTER TABLE {} SET DEFINITION {}", name, quote_text(typed.sql))); !marked)
      return std::unexpected(marked.error());
  }
  if (mistyped.empty()) return 0;
  std::vector<std::string> terms, conditions;
  for (const uint32_t id : mistyped) {
    const std::string column = quote_name(table.column(id)->name), value = typed_value(typed, *typed.column(id), column);
    terms.push_back(fmt::format("{} = {}", column, value));
    conditions.push_back(fmt::format("quote({}) <> quote({})", column, value));  // without affinities and collations
  }
  const auto changed =
      run(fmt::format("UPDATE OR ABORT {} SET {} WHERE {}", name, fmt::join(terms, ", "), fmt::join(conditions, " OR ")));
  return changed ? SqlResult<int64_t>{changed->changes} : std::unexpected(changed.error());
}

/// The rows without a parent, by table, for the foreign keys from and to `tables`.
SqlResult<std::map<std::string, uint64_t>> TypeCommands::count_orphans(const Tables& tables) {
  std::map<std::string, uint64_t> orphans;
  for (const ForeignKey& key : foreign_keys(*schema_)) {
    if (orphans.contains(key.child->name) || std::ranges::count(tables, key.child) + std::ranges::count(tables, key.parent) == 0)
      continue;
    const auto found = run("PRAGMA foreign_key_check(" + quote_name(key.child->name) + ")");
    if (!found) return std::unexpected(found.error());
    orphans[key.child->name] = found->rows;
  }
  return orphans;
}

std::optional<std::string> with_converted_rows(const ParsedStatement& s, const Schema& schema) {
  const auto wanted = s.head.kind == StatementKind::alter ? parse_alter_table(s.text) : std::nullopt;
  if (!wanted || wanted->change != AlterTable::Change::type || !wanted->value.empty()) return std::nullopt;
  const Table* const table = schema.find_table(wanted->table);
  const Column* const column = table != nullptr && is_typed(*table) ? table->find_column(wanted->name) : nullptr;
  if (column == nullptr || is_widening(column->type, wanted->text)) return std::nullopt;
  return fmt::format("{} USING {}", s.cut(s.all()), quote_name(column->name));
}

}  // namespace ddb::sql
