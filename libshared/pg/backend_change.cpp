// INSERT, UPDATE and DELETE with the checks of define/checked_change.hpp.
#include "pg/backend_inside.hpp"
#include "pg/define/checked_change.hpp"

namespace ddb::pg {

namespace {

class WithoutLastColumn final : public sql::RowSink {
 public:
  explicit WithoutLastColumn(sql::RowSink& to) : to_{to} {}
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    return columns.size() > 1 ? to_.columns(columns.first(columns.size() - 1)) : Result<void>{};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    return values.size() > 1 ? to_.row(values.first(values.size() - 1)) : Result<void>{};
  }

 private:
  sql::RowSink& to_;
};

}  // namespace

SqlResult<std::optional<std::string>> Backend::with_checks(const std::string& sql) {
  const auto schema = with_temporaries();
  return partitioned_ || may_upsert(sql) ? checked_change(sql, *schema) : std::nullopt;
}

SqlResult<sql::StatementResult> Backend::execute_change(const std::string& sql, std::span<const sql::Parameter> parameters,
                                                        sql::RowSink& rows) {
  const auto checked = with_checks(sql);
  if (!checked) return std::unexpected(checked.error());
  if (!*checked) return session_->execute(sql, parameters, rows);
  WithoutLastColumn shown{rows};
  auto done = session_->execute(**checked, parameters, shown);
  if (!done) done.error().position.reset();
  return done;
}

SqlResult<sql::Session::Description> Backend::describe_sql(const std::string& sql) {
  const auto checked = partitioned_ ? with_checks(sql) : std::nullopt;
  if (!checked) return std::unexpected(checked.error());
  auto described = session_->describe(checked->value_or(sql));
  if (*checked && described) described->columns.pop_back();
  if (*checked && !described) described.error().position.reset();
  return described;
}

}  // namespace ddb::pg
