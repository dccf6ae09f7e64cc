// Changes of SQLite's own tables, as dumps and programs make them.
#include <algorithm>

#include "sql/read/virtual_table.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

namespace {

/// Of a query: a table's name and a number.
class NumberRows final : public RowSink {
 public:
  NumberRows(size_t name, size_t seq) : name_{name}, seq_{seq} {}
  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override {
    const auto* name = name_ < values.size() ? std::get_if<std::string_view>(&values[name_]) : nullptr;
    const auto* last = seq_ < values.size() ? std::get_if<int64_t>(&values[seq_]) : nullptr;
    if (name == nullptr || last == nullptr) return fail(Code::failed, "sqlite_sequence takes a name and an integer");
    found.emplace_back(*name, *last);
    return {};
  }
  std::vector<std::pair<std::string, int64_t>> found;

 private:
  size_t name_;
  size_t seq_;
};

/// The rows of sqlite_sequence that an UPDATE or DELETE is about, with the numbers they are to have: none is 0. Empty: it sets more.
std::string new_numbers(const ParsedStatement& s) {
  const DmlHead& head = s.head.dml;
  std::string number = "0";
  if (s.head.kind == StatementKind::update) {
    const bool sets_seq =
        split_row(s, head.set).size() == 1 && same_name(s.name(head.set.first), "seq") && s.symbol(head.set.first + 1, "=");
    if (!sets_seq) return {};
    number = s.cut({head.set.first + 2, head.set.last});
  }
  const std::string where = head.where.empty() ? "" : " WHERE " + std::string{s.cut(head.where)};
  return "SELECT name, CAST(" + number + " AS INTEGER) FROM sqlite_sequence" + where;
}

}  // namespace

std::optional<SqlResult<StatementResult>> Session::Impl::change_system_table(const ParsedStatement& s) {
  const std::string& table = s.head.dml.table;
  if (table.size() < 7 || !same_name(std::string_view{table}.substr(0, 7), "sqlite_")) return std::nullopt;
  if (same_name(table, "sqlite_sequence")) return sequences(s);
  if (is_statistics_table(table)) return result_of(s);  // ANALYZE has nothing to do here either
  if (!same_name(table, "sqlite_schema") && !same_name(table, "sqlite_master")) return std::nullopt;
  const auto of_dump = find_module_table(*executor.present_schema(), s.name(s.tokens.size() - 1));
  if (of_dump && s.cut({0, s.tokens.size()}) == from_stand_in(*of_dump)) return result_of(s);
  if (auto error = written_virtual_table(s)) return std::unexpected(to_sql_error(*std::move(error)));
  return refuse("table " + table + " may not be modified", Code::refused);
}

/// Rows of sqlite_sequence move the sequences on; where they are set back, the next number is still above those that rows have.
SqlResult<StatementResult> Session::Impl::sequences(const ParsedStatement& s) {
  if (as_of || !fixed_setting().empty()) return std::unexpected(only_reads());
  if (executor.is_read_only()) return std::unexpected(read_only_session());
  const bool inserts = s.head.kind == StatementKind::insert;
  // .dump --preserve-rowids gives rowids as well.
  const std::vector<std::string> names =
      inserts && s.head.dml.has_columns ? s.head.dml.column_names : std::vector<std::string>{"name", "seq"};
  const auto place = [&](std::string_view name) {
    return static_cast<size_t>(std::ranges::find_if(names, [&](const auto& one) { return same_name(one, name); }) -
                               names.begin());
  };
  NumberRows rows{place("name"), place("seq")};
  Delivery delivery{rows};
  const std::string source = inserts ? "SELECT * FROM (" + std::string{s.cut(s.head.dml.source)} + ")" : new_numbers(s);
  if (source.empty()) return refuse("of sqlite_sequence only seq can be changed", Code::refused);
  if (auto read = run({source, {}, nullptr}, delivery); !read) return read;
  for (const auto& [name, last] : rows.found) {
    const Table* table = executor.present_schema()->find_table(name);
    if (table == nullptr) continue;
    executor.lowered.erase(table->id);
    const bool exact = last >= 0 && Sequence::of(*table);
    const auto told = exact     ? catalog.row_ids().set(table->id, static_cast<uint64_t>(last) + 1)
                      : inserts ? catalog.row_ids().observe(table->id, last, table->autoincrement)
                                : set_back(*table, s.head.kind == StatementKind::update ? std::optional{last} : std::nullopt);
    if (!told) return std::unexpected(to_sql_error(told.error()));
  }
  StatementResult result = result_of(s);
  result.changes = static_cast<int64_t>(rows.found.size());
  executor.counters.changes = result.changes;
  executor.counters.total_changes += result.changes;
  return result;
}

Result<void> Session::Impl::set_back(const Table& table, std::optional<int64_t> wanted) {
  class Highest final : public RowSink {
   public:
    Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const ValueView> values) override {
      if (const auto* id = std::get_if<int64_t>(&values.front())) rowid = *id;
      return {};
    }
    int64_t rowid = 0;
  } highest;
  Delivery delivery{highest};
  const std::string rowid = quote_name(rowid_name(table));
  const auto read =
      run({"SELECT " + rowid + " FROM main." + quote_name(table.name) + " ORDER BY " + rowid + " DESC LIMIT 1", {}, nullptr},
          delivery);
  if (!read) return std::unexpected(read.error().error);
  const auto before = catalog.row_ids().last(table.id);
  if (!before) return std::unexpected(before.error());
  if (open && *before) set_back_in_transaction.emplace_back(table.id, **before);
  const int64_t last = std::max({wanted.value_or(0), highest.rowid, int64_t{0}});
  if (wanted != last) executor.lowered[table.id] = {wanted, last};
  return catalog.row_ids().set(table.id, static_cast<uint64_t>(last) + 1);
}

/// The change may have committed, so an error is only a warning.
void Session::Impl::set_wanted_counters(StatementSqlResult& result) {
  using enum StatementKind;
  const auto wanted = std::exchange(executor.wanted_counters, {});
  if (!result || (result->kind != insert && result->kind != update && result->kind != erase)) return;
  const auto schema = executor.present_schema();
  for (const auto& [id, number] : wanted) {
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end()) continue;
    executor.lowered.erase(id);
    if (const auto set = set_back(table->second, number); !set)
      result->warnings.push_back("the counter of " + table->second.name + " was not set: " + set.error().message);
  }
}

/// After an error a counter stays higher than it could be, which leaves a gap.
void Session::Impl::lower_counters() {
  const auto schema = executor.present_schema();
  for (const auto& [id, counter] : std::exchange(executor.lowered, {})) {
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end() || catalog.row_ids().last(id).value_or(std::nullopt) != counter.last) continue;
    if (counter.last > counter.wanted.value_or(0)) (void)set_back(table->second, counter.wanted);
    else executor.lowered[id] = counter;
  }
}

/// The rows that had higher numbers are there again.
void Session::Impl::keep_numbers() {
  for (const auto& [table, last] : set_back_in_transaction) executor.lowered.erase(table);
  for (const auto& [table, last] : std::exchange(set_back_in_transaction, {})) (void)catalog.row_ids().observe(table, last, true);
}

}  // namespace ddb::sql
