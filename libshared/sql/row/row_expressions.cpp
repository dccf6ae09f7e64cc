#include "sql/row/row_expressions.hpp"

#include <sqlite3.h>

#include <optional>
#include <utility>

#include "env/yield.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/row/one_row_table.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::sql {

namespace {

std::vector<Value> current_row(const Query& statement) {
  std::vector<Value> values;
  for (int i = 0; i < statement.columns(); ++i)
    values.push_back(to_owned(statement.column(i)));
  return values;
}

}  // namespace

struct RowExpressions::Impl {
  PrivateDb db;
  std::optional<OneRowTable> source;
  std::optional<Query> select;  // goes before db does
};

RowExpressions::RowExpressions(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
RowExpressions::~RowExpressions() = default;

Result<std::unique_ptr<RowExpressions>> RowExpressions::open(const Table& table, std::vector<std::string> expressions) {
  auto impl = std::make_unique<Impl>();
  impl->source.emplace(impl->db.get(), table, table.name);
  std::string list;
  for (const auto& expression : expressions) {
    if (auto can = can_evaluate(table, expression); !can) return std::unexpected(can.error());
    list += (list.empty() ? "" : ", ") + with_postgres_calls_qualified(expression);
  }
  auto select = Query::prepare(impl->db.get(), "SELECT " + list + " FROM " + quote_name(table.name));
  if (!select) return std::unexpected(select.error());
  impl->select.emplace(std::move(*select));
  return std::unique_ptr<RowExpressions>{new RowExpressions{std::move(impl)}};
}

Result<std::vector<Value>> RowExpressions::evaluate(const RowView& row) {
  env::offer_yield();
  const ResetGuard guard{*impl_->select};
  if (impl_->source->step(*impl_->select, row) != SQLITE_ROW) return std::unexpected(sqlite_error(impl_->db.get()));
  return current_row(*impl_->select);
}

}  // namespace ddb::sql
