#include "sql/session/system_tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sql/read/virtual_table.hpp"
#include "sql/rewrite/counter_changes.hpp"

namespace ddb::sql {

namespace {

/// Collects a table's name and a number from each row.
class NumberRows final : public RowSink {
 public:
  /// The places of both among the columns.
  NumberRows(size_t name, size_t seq) : name_{name}, seq_{seq} {}
  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override {
    const auto* name = name_ < values.size() ? std::get_if<std::string_view>(&values[name_]) : nullptr;
    const auto* last = seq_ < values.size() ? std::get_if<int64_t>(&values[seq_]) : nullptr;
    if (name == nullptr || last == nullptr)
      return fail(SqlState::invalid_parameter_value, "sqlite_sequence takes a name and an integer");
    found.emplace_back(*name, *last);
    return {};
  }
  std::vector<std::pair<std::string, int64_t>> found;

 private:
  size_t name_;
  size_t seq_;
};

/// A query for the rows of sqlite_sequence that an UPDATE or DELETE changes, with their new numbers. Empty: it sets more than seq.
std::string new_numbers(const ParsedStatement& s) {
  const DmlHead& head = s.head.dml;
  const std::string number{s.head.kind == StatementKind::update ? s.cut(new_counter_value(s, head)) : "0"};
  if (number.empty()) return {};
  // The table comes last, so that it is no operand of an outer join.
  return fmt::format("{0} SELECT {1}.name, CAST({2} AS INTEGER) FROM {3}{4} main.sqlite_sequence AS {1} {5}{6} {7}",
                     s.cut(head.with), quote_name(head.alias.empty() ? head.table : head.alias), number, s.cut(head.from),
                     head.from.empty() ? "" : ",", head.where.empty() ? "" : "WHERE ", s.cut(head.where),
                     s.cut(head.order_limit));
}

/// A row that a join finds several times is changed once.
void keep_one_for_each_name(std::vector<std::pair<std::string, int64_t>>& found) {
  std::ranges::sort(found);
  const auto repeated = std::ranges::unique(found, {}, &std::pair<std::string, int64_t>::first);
  found.erase(repeated.begin(), repeated.end());
}

}  // namespace

std::optional<Executed> SystemTables::change(const ParsedStatement& s) {
  constexpr std::string_view prefix = "sqlite_";
  const std::string& table = s.head.dml.table;
  if (!same_name(std::string_view{table}.substr(0, prefix.size()), prefix)) return std::nullopt;
  if (same_name(table, "sqlite_sequence") && work_.temporary().owns(s.head.dml.schema, table))
    return std::nullopt;  // SQLite keeps that one
  if (auto may = privileges_.check_superuser("a change of SQLite's own tables"); !may) return std::unexpected(may.error());
  if (same_name(table, "sqlite_sequence")) return change_sequences(s);
  if (is_statistics_table(table)) return result_of(s);  // the planner has statistics of its own
  if (!same_name(table, "sqlite_schema") && !same_name(table, "sqlite_master")) return std::nullopt;
  const auto of_dump = find_module_table(*txn_.present_schema(), s.name(s.tokens.size() - 1));
  if (of_dump && s.cut({0, s.tokens.size()}) == from_stand_in(*of_dump)) return result_of(s);
  if (auto error = written_virtual_table(s)) return std::unexpected(to_sql_error(*std::move(error)));
  return refuse("table " + table + " may not be modified", Code::refused);
}

Executed SystemTables::change_sequences(const ParsedStatement& s) {
  if (auto may = block_.check_writable(); !may) return std::unexpected(may.error());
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
  const std::string source =
      inserts ? fmt::format("{} SELECT * FROM ({})", s.cut(s.head.dml.with), s.cut(s.head.dml.source)) : new_numbers(s);
  if (source.empty()) return refuse("of sqlite_sequence only seq can be changed", Code::refused);
  if (auto read = runner_.run({source}, delivery); !read) return read;
  if (!s.head.dml.from.empty()) keep_one_for_each_name(rows.found);
  const auto schema = txn_.present_schema();
  for (const auto& [name, last] : rows.found) {
    const Table* const table = schema->find_table(name);
    if (table == nullptr) continue;
    sequences_.lowered().erase(table->id);
    const bool is_exact = last >= 0 && Sequence::of(*table);
    const auto set = is_exact  ? catalog_.row_ids().restart(table->id, static_cast<uint64_t>(last) + 1)
                     : inserts ? catalog_.row_ids().observe(table->id, last, table->autoincrement)
                               : set_back(*table, s.head.kind == StatementKind::update ? std::optional{last} : std::nullopt);
    if (!set) return std::unexpected(to_sql_error(set.error()));
  }
  StatementResult result = result_of(s);
  if (!s.head.dml.returning.empty())
    result.warnings.emplace_back("a change of sqlite_sequence returns no rows: query it instead");
  counters_.values().changes = result.changes = std::ssize(rows.found);
  counters_.values().total_changes += result.changes;
  return result;
}

/// The next rowid is above `wanted`, and above those of the table's rows.
Result<void> SystemTables::set_back(const Table& table, SequenceTable::Counter wanted) {
  NumberRows highest{0, 1};
  Delivery delivery{highest};
  const std::string query = fmt::format("SELECT '', CAST({0} AS INTEGER) FROM main.{1} ORDER BY {0} DESC LIMIT 1",
                                        quote_name(rowid_name(table)), quote_name(table.name));
  if (const auto read = runner_.run({query}, delivery); !read) return std::unexpected(read.error().error);
  const auto before = catalog_.row_ids().last(table.id);
  if (!before) return std::unexpected(before.error());
  if (block_.is_open() && *before) sequences_.note_set_back(table.id, **before);
  const int64_t last = std::max({wanted.value_or(0), highest.found.empty() ? 0 : highest.found.front().second, int64_t{0}});
  if (wanted != last) sequences_.lowered()[table.id] = {wanted, last};
  return catalog_.row_ids().set(table.id, static_cast<uint64_t>(last) + 1);
}

void SystemTables::set_written_counters(Executed& answer) {
  using enum StatementKind;
  const auto written = std::exchange(sequences_.written_by_triggers(), {});
  if (!answer || (answer->kind != insert && answer->kind != update && answer->kind != erase)) return;
  const auto schema = txn_.present_schema();
  for (const auto& [id, counter] : written) {
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end()) continue;
    sequences_.lowered().erase(id);
    if (const auto set = set_back(table->second, counter); !set)
      answer->warnings.push_back("the counter of " + table->second.name + " was not set: " + set.error().message);
  }
}

/// After an error a counter stays higher than it could be, which leaves a gap.
void SystemTables::lower_counters() {
  const auto schema = txn_.present_schema();
  for (const auto& [id, counter] : std::exchange(sequences_.lowered(), {})) {
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end() || catalog_.row_ids().last(id).value_or(std::nullopt) != counter.last) continue;
    if (counter.last > counter.wanted.value_or(0)) (void)set_back(table->second, counter.wanted);
    else sequences_.lowered()[id] = counter;
  }
}

}  // namespace ddb::sql
