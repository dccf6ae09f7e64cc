#include "sql/row/real_table.hpp"

#include <utility>

#include "env/yield.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/definition_text.hpp"

namespace ddb::sql {

/// Stored rows come here too, and stages have checked the new ones.
static std::string without_violated_checks(const Table& table) {
  if (!has_check_exceptions(table)) return table.sql;
  TableText text{table};
  for (const TableDescriptor::Check& check : text.declared().checks)
    if (check.has_exceptions) text.set_condition(check, "1");
  return text.print();
}

Result<std::unique_ptr<RealTable>> RealTable::open(const Table& table, Checks checks) {
  if (auto can = can_evaluate(table); !can) return std::unexpected(can.error());
  std::unique_ptr<RealTable> real{new RealTable{table}};
  const char* const setting = checks == Checks::on ? "" : "; PRAGMA ignore_check_constraints = ON";
  if (auto created = real->db_.run(runnable_sql(table, without_violated_checks(table)) + setting); !created)
    return std::unexpected(created.error());
  std::string names;
  std::string marks;
  std::string all;
  for (const auto& column : table.columns) {
    all += (all.empty() ? "" : ", ") + quote_name(column.name);
    if (column.generated != Generated::no) continue;
    names += (names.empty() ? "" : ", ") + quote_name(column.name);
    marks += marks.empty() ? "?" : ", ?";
  }
  const std::string name = quote_name(table.name);
  const std::pair<Query*, std::string> texts[] = {
      {&real->insert_, "INSERT INTO " + name + "(" + names + ") VALUES(" + marks + ")"},
      {&real->select_, "SELECT " + all + " FROM " + name},
      {&real->clear_, "DELETE FROM " + name}};
  for (const auto& [query, text] : texts) {
    auto prepared = Query::prepare(real->db_.get(), text, true);
    if (!prepared) return std::unexpected(prepared.error());
    *query = *std::move(prepared);
  }
  return real;
}

Result<std::vector<Value>> RealTable::settle(std::span<const ValueView> given) {
  env::offer_yield();
  int parameter = 0;
  for (size_t i = 0; i < table_.columns.size(); ++i)
    if (table_.columns[i].generated == Generated::no) insert_.bind(++parameter, given[i]);
  {
    const ResetGuard inserted{insert_};
    if (auto done = insert_.next(); !done) return std::unexpected(done.error());
  }
  std::vector<Value> values;
  const auto there = select_.next();
  for (int i = 0; there && i < select_.columns(); ++i) values.push_back(to_owned(select_.column(i)));
  select_.reset();
  if (!there) return std::unexpected(there.error());
  const ResetGuard cleared{clear_};
  if (auto done = clear_.next(); !done) return std::unexpected(done.error());
  return values;
}

}  // namespace ddb::sql
