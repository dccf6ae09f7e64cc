#include "sql/row/row_expressions.hpp"

#include <optional>
#include <utility>

#include "env/yield.hpp"
#include "sql/row/module.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_features.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {

namespace {

struct OneRowSource {
  const Table* table;
  const RowView* row;
};

/// A virtual table of one row: whatever RowExpressions looks at just now.
struct OneRowTable : sqlite3_vtab {
  explicit OneRowTable(const OneRowSource& of) : sqlite3_vtab{}, source{of} {}
  static std::unique_ptr<OneRowTable> connect(void* aux, const char*, std::string& declaration) {
    const auto* source = static_cast<const OneRowSource*>(aux);
    declaration = "CREATE TABLE x(" + declared_columns(*source->table) + ")";
    return std::make_unique<OneRowTable>(*source);
  }
  int best_index(sqlite3_index_info&) { return SQLITE_OK; }

  const OneRowSource& source;
};

class OneRowCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*>) { return at_end_ = false, SQLITE_OK; }
  void next() { at_end_ = true; }
  bool at_end() const { return at_end_; }
  void column(sqlite3_context* context, int column) const {
    const auto& [table, row] = source();
    set_result(context, column_value(*table, *row, table->columns[static_cast<size_t>(column)].id));
  }
  int64_t rowid() const { return source().row->rowid; }

 private:
  const OneRowSource& source() const { return static_cast<OneRowTable*>(pVtab)->source; }

  bool at_end_ = true;
};

std::vector<Value> current_row(const Query& statement) {
  std::vector<Value> values;
  for (int i = 0; i < statement.columns(); ++i)
    values.push_back(to_owned(statement.column(i)));
  return values;
}

}  // namespace

struct RowExpressions::Impl {
  PrivateDb db;
  OneRowSource source;
  std::optional<Query> select;  // goes before db does
};

RowExpressions::RowExpressions(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
RowExpressions::~RowExpressions() = default;

Result<std::unique_ptr<RowExpressions>> RowExpressions::open(const Table& table, std::vector<std::string> expressions) {
  auto impl = std::make_unique<Impl>();
  impl->source = {&table, nullptr};
  sqlite3_create_module_v2(impl->db.get(), table.name.c_str(), &table_module<OneRowTable, OneRowCursor>, &impl->source, nullptr);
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
  impl_->source.row = &row;
  const auto stepped = impl_->select->next();
  auto values = stepped && *stepped ? current_row(*impl_->select) : std::vector<Value>{};
  impl_->select->reset();
  if (!stepped) return std::unexpected(stepped.error());
  return values;
}

}  // namespace ddb::sql
