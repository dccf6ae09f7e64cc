#include "sql/numbering/temporary_sequences.hpp"

#include <fmt/format.h>

#include "sql/row/query.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

std::vector<std::string> creation_of(const Sequence& sequence, const std::string& name, bool if_not_exists) {
  std::string create = sequence.create_text(name, if_not_exists);
  if (!name.starts_with(temporary_prefix)) return {create};
  // No stored table has an id of 2^62 or more.
  return {create.insert(std::size("CREATE"), "TEMP "),
          fmt::format(
              "INSERT INTO temp.{0} (last_value) SELECT abs(random() / 2) | (1 << 62) WHERE NOT EXISTS (SELECT 1 FROM temp.{0})",
              quote_name(name))};
}

std::optional<int64_t> TemporarySequences::Counter::next(const Course& course) {
  const uint64_t number = mark == 0 ? course.first : mark > course.last && course.cycle ? 1 : mark;
  if (number > course.last) return std::nullopt;
  mark = number + course.step, is_called = true;
  return static_cast<int64_t>(number);
}

const Table* TemporarySequences::find(const std::string& name) {
  const auto query =
      Query::prepare(db_, fmt::format("SELECT last_value | (1 << 62), sql FROM temp.{}, temp.sqlite_schema WHERE name = {}",
                                      quote_name(name), quote_text(name)));
  if (!query || !query->next().value_or(false)) return nullptr;
  const auto id = static_cast<uint64_t>(query->integer(0));
  Table& table = tables_[name];
  if (table.sql != query->text(1)) {
    table = {};
    table.name = name, table.sql = query->text(1), table.autoincrement = true;
    const ParsedStatement s = parse_statement(table.sql);
    for (const TableDescriptor::Column& one : descriptor_of(table).columns) {
      Column& column = table.columns.emplace_back();
      column.name = one.name, column.default_sql = recorded_default(s.cut(one.default_value));
    }
  }
  table.id = id, counters_[id].table = &table;
  return Sequence::of(table) ? &table : nullptr;
}

TemporarySequences::Counter* TemporarySequences::counter(uint64_t id) {
  const auto found = counters_.find(id);
  return found == counters_.end() ? nullptr : &found->second;
}

}  // namespace ddb::sql
