#include "pg/protocol/portal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/cause.hpp"
#include "codec/row.hpp"
#include "pg/session/error_reports.hpp"

namespace ddb::pg {

const std::vector<Field>& Portal::fields() const {
  static const std::vector<Field> none;
  return described ? described->fields : none;
}

SqlResult<std::vector<sql::ValueView>> held_values(BytesView row) {
  codec::RowReader reader;
  bool is_whole = reader.open(row).has_value();
  std::vector<sql::ValueView> values(is_whole ? reader.cells() : 0);
  for (uint32_t i = 0; i < values.size(); ++i) is_whole = is_whole && reader.read(i, values[i]);
  if (!is_whole) return std::unexpected(SqlError{codec::damaged_cells().error(), "58030", {}});
  return values;
}

/// A client reads rows by what it was told of them when it prepared the statement: drivers prepare it again after this error.
Result<void> PortalRows::columns(std::span<const sql::ColumnInfo> columns) {
  columns = columns.first(columns.size() - portal_.key_size());
  const auto& told = portal_.statement->columns;
  const auto same = [](const sql::ColumnInfo& a, const sql::ColumnInfo& b) {
    return a.name == b.name && a.declared_type == b.declared_type;
  };
  const bool was_told = told && !told->empty();
  if (was_told && !std::ranges::equal(*told, columns, same))
    return stop(sql::to_sql_error(
        Error{SqlState::feature_not_supported, "cached plan must not change result type"}.with(Cause::stale_plan)));
  settles_ = true;
  if (was_told && portal_.statement->is_sql()) columns_.reset();
  else columns_.emplace(columns.begin(), columns.end());
  return {};
}

Result<void> PortalRows::cursor_columns(std::span<const Field> fields) {
  Statement::Described made{portal_.formats, {fields.begin(), fields.end()}, {}};
  if (const size_t formats = portal_.formats.size(); formats > 1 && formats != fields.size()) {
    const std::string message =
        fmt::format("bind message has {} result formats but query has {} columns", formats, fields.size());
    return stop(refuse("08P01", message).error());
  }
  if (!portal_.is_simple) set_formats(made.fields, portal_.formats);
  portal_.described = std::make_shared<const Statement::Described>(std::move(made));
  if (std::exchange(portal_.describe, false)) output_.tell_columns(portal_.fields());
  return {};
}

/// Types that nothing declares are those of the first row.
void PortalRows::settle(std::span<const sql::ValueView> first_row) {
  Statement& statement = *portal_.statement;
  settles_ = false;
  const Statement::Described* const known = columns_ ? nullptr : statement.described.get();
  if (known != nullptr && known->formats == portal_.formats &&
      std::ranges::equal(known->fields, statement.types, {}, &Field::type)) {
    portal_.described = statement.described;
  } else {
    const sql::Session* const session = connection_.is_open() ? &connection_.session() : nullptr;
    Statement::Described made{
        portal_.formats,
        fields_of(statement, columns_ ? *columns_ : *statement.columns, portal_.formats, first_row, session),
        {}};
    put_row_description(made.message, made.fields);
    portal_.described = std::make_shared<const Statement::Described>(std::move(made));
    if (!columns_ && !statement.types.empty()) statement.described = portal_.described;  // not the first time: many run only once
    statement.types.clear();
    for (const Field& field : portal_.fields()) statement.types.push_back(field.type);
  }
  if (!std::exchange(portal_.describe, false)) return;
  state_.settings.encoding().is_utf8() ? void(output_.bytes() += portal_.described->message)
                                       : output_.tell_columns(portal_.fields());
}

Result<void> PortalRows::stop(SqlError refusal) {
  Error error = refusal.error;
  refusal_ = std::move(refusal);
  return std::unexpected(std::move(error));
}

Result<void> PortalRows::row(std::span<const sql::ValueView> values) {
  const auto shown = values.first(values.size() - portal_.key_size());
  if (settles_) settle(shown);
  DDB_ASSERT(sent_ <= rows_max_);
  if (sent_ == rows_max_) {
    to_hold_ -= std::min<uint64_t>(to_hold_, 1);
    auto kept = portal_.held.push({{}, codec::encode_row(0, values)});
    return kept ? kept : stop({kept.error(), "53100", {}});
  }
  if (auto put = output_.tell_row(portal_.fields(), shown); !put) return stop(put.error());
  ++sent_;
  if (!output_.flush_batch()) return ddb::fail(Code::io, "the client is gone");
  return {};
}

void PortalRows::end(const SqlError* error) {
  waits_ = false;
  if (error == nullptr) return finish();
  error_ = refusal_ ? *std::exchange(refusal_, {}) : *error;
  error_->position.reset();
  reword(*error_, state_.timed_out);
}

SqlResult<uint64_t> PortalRows::go_on(uint64_t more) {
  const uint64_t before = sent_;
  rows_max_ = more > UINT64_MAX - sent_ ? UINT64_MAX : sent_ + more;
  if (waits_) connection_->go_on();
  if (error_) return std::unexpected(*error_);
  return sent_ - before;
}

SqlResult<void> PortalRows::hold(uint64_t more) {
  to_hold_ = more;
  const auto done = go_on(0);
  return done ? SqlResult<void>{} : std::unexpected(done.error());
}

void PortalRows::finish() {
  if (settles_) settle({});
}

}  // namespace ddb::pg
