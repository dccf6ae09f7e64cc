// COPY FROM STDIN and TO STDOUT.
#include <fmt/format.h>

#include <algorithm>

#include "pg/backend_inside.hpp"
#include "pg/rows.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

constexpr size_t batch_values = 1000;    // of one INSERT: its plan is kept
constexpr size_t batch_rows_max = 200;
constexpr uint64_t freeze_batches = 10;  // of one transaction, with FREEZE: so few that the session can do it again after a conflict
constexpr uint64_t checked_rows_max = 10'000;  // whose keys are looked up, and locked (K5), though the commit follows at once

/// The table's columns that COPY names, or all that can be given.
SqlResult<std::vector<const sql::Column*>> copied_columns(const sql::Table& table, const std::vector<std::string>& names) {
  std::vector<const sql::Column*> out;
  for (const auto& name : names) {
    const sql::Column* column = table.find_column(name);
    if (column == nullptr) return refuse("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", name, table.name));
    out.push_back(column);
  }
  if (!names.empty()) return out;
  for (const sql::Column& column : table.columns) {
    if (column.generated == sql::Generated::no) out.push_back(&column);
  }
  return out;
}

/// As SQLite says it, from which the client's words are made.
SqlError null_in(const std::string& table, const std::string& column) {
  return {{Code::failed, "NOT NULL constraint failed: " + table + "." + column, {}, {}}, "23502", {}};
}

std::string insert_text(const std::string& table, const std::vector<std::string>& columns, size_t rows) {
  std::string out = "INSERT INTO " + sql::quote_name(table) + " (";
  for (size_t i = 0; i < columns.size(); ++i) out += (i == 0 ? "" : ", ") + sql::quote_name(columns[i]);
  out += ") VALUES ";
  for (size_t row = 0; row < rows; ++row) {
    for (size_t i = 0; i < columns.size(); ++i) out += i > 0 ? ",?" : row > 0 ? ",(?" : "(?";
    out += ')';
  }
  return out;
}

/// What the command says, or else the client's.
Encoding encoding_of(const CopyCommand& command, const Settings& settings) {
  return command.encoding.empty() ? settings.encoding() : Encoding::named(command.encoding).value_or(Encoding{});
}

}  // namespace

SqlResult<void> Backend::begin_copy_in(const Statement& statement, const CopyCommand& command) {
  if (settings_.parsed().read_only) return refuse("25006", "cannot execute COPY FROM in a read-only transaction");
  const auto schema = with_temporaries();
  const sql::Table* table = schema->find_table(command.table);
  if (table == nullptr) return refuse("42P01", "relation \"" + command.table + "\" does not exist");
  auto columns = copied_columns(*table, command.columns);
  if (!columns) return std::unexpected(columns.error());
  if (auto readied = ready_session(); !readied) return readied;
  begin_statement(statement);
  if (auto begun = begin_implicit(); !begun) return begun;
  copy_ = std::make_unique<CopyIn>(command);
  copy_->encoding = encoding_of(command, settings_);
  for (const sql::Column* column : *columns) {
    copy_->columns.push_back(column->name);
    copy_->types.push_back(command.binary ? declared_type(column->type).oid : checked_type(declaration_of(*table, *column)));
    copy_->declared.push_back(copy_->types.back() == oid::unknown ? DeclaredType{} : declared_type(declaration_of(*table, *column)));
  }
  for (const sql::Column* column : *columns) copy_->filled.push_back(column->not_null && column->id != table->rowid_alias && column->default_sql.empty());
  copy_->triggers = triggers_around(insert_text(command.table, copy_->columns, 1));
  if (auto fired = fire_all(copy_->triggers.before); !fired) return copy_.reset(), fired;
  copy_->batch_rows = std::clamp<size_t>(batch_values / std::max<size_t>(columns->size(), 1), 1, batch_rows_max);
  put_copy_response(out_, 'G', columns->size(), command.binary ? Format::binary : Format::text);
  flush();
  return {};
}

/// Whole lines: a character of several bytes may come in two messages, and none has a line's end in it.
SqlResult<void> Backend::read_copied(BytesView bytes, bool all) {
  CopyIn& copy = *copy_;
  if (copy.encoding.is_utf8() || copy.command.binary) return copy.reader.feed(bytes), SqlResult<void>{};
  copy.unread += bytes;
  const size_t end = all ? copy.unread.size() : copy.unread.rfind('\n') + 1;
  const auto text = copy.encoding.to_utf8(std::string_view{copy.unread}.substr(0, end));
  if (!text) return std::unexpected(text.error());
  copy.reader.feed(*text);
  copy.unread.erase(0, end);
  return {};
}

bool Backend::copy_in(const Message& message) {
  if (const auto* data = std::get_if<CopyData>(&message)) {
    auto taken = read_copied(data->bytes, false);
    if (taken) taken = copy_rows();
    if (!taken) end_copy(taken.error());
    return true;
  }
  if (std::holds_alternative<CopyDone>(message)) {
    auto taken = read_copied({}, true);
    copy_->reader.finish();
    if (taken) taken = copy_rows();
    if (taken) taken = insert_copied();
    if (taken) taken = fire_all(copy_->triggers.after);
    if (taken && copy_commits()) {
      changed_ = copy_->command.table;
      taken = end_implicit();
    }
    if (taken) end_copy({});
    else end_copy(taken.error());
    return true;
  }
  if (const auto* given_up = std::get_if<CopyFail>(&message)) {
    end_copy(SqlError{{Code::failed, "COPY from stdin failed: " + given_up->reason, {}, {}}, "57014", {}});
    return true;
  }
  if (std::holds_alternative<Flush>(message) || std::holds_alternative<Sync>(message)) return true;
  end_copy(SqlError{{Code::failed, "unexpected message during COPY from stdin", {}, {}}, "08P01", {}});
  return false;
}

SqlResult<void> Backend::copy_rows() {
  CopyIn& copy = *copy_;
  const auto at_line = [&](SqlError error) {
    error.error.message = fmt::format("COPY {}, line {}: {}", copy.command.table, copy.reader.line(), error.error.message);
    return std::unexpected(std::move(error));
  };
  for (;;) {
    auto row = copy.reader.next();
    if (!row) return at_line(row.error());
    if (!*row) return {};
    const CopyRow fields = **row;
    const size_t width = copy.columns.size();
    if (fields.size() < width) {
      return at_line({{Code::failed, "missing data for column \"" + copy.columns[fields.size()] + "\"", {}, {}}, "22P04", {}});
    }
    if (fields.size() > width) return at_line({{Code::failed, "extra data after last expected column", {}, {}}, "22P04", {}});
    for (size_t i = 0; i < width; ++i) {
      sql::Parameter& parameter = copy.values.emplace_back();
      if (!fields[i] && copy.filled[i]) return at_line(null_in(copy.command.table, copy.columns[i]));
      if (!fields[i]) continue;
      const Format format = copy.command.binary ? Format::binary : Format::text;
      auto value = copy.declared[i].exact ? take_digits(*fields[i], format)
                   : copy.types[i] == oid::interval ? take_fitted(*fields[i], copy.declared[i], format) : take_value(*fields[i], copy.types[i], format, settings_.zone());
      if (value) value = fitted(*std::move(value), copy.declared[i]);
      if (!value) return at_line(value.error());
      parameter.value = *std::move(value);
    }
    if (++copy.waiting < copy.batch_rows) continue;
    if (auto inserted = insert_copied(); !inserted) return inserted;
  }
}

SqlResult<void> Backend::insert_copied() {
  CopyIn& copy = *copy_;
  if (copy.waiting == 0) return {};
  if (auto minded = relieves() ? mind(copy.command.table) : SqlResult<void>{}; !minded) return minded;
  NoRows none;
  const Firings::Pass pass{firings_, copy.triggers};
  if (copy.insert.empty() || copy.waiting != copy.batch_rows) copy.insert = insert_text(copy.command.table, copy.columns, copy.waiting);
  auto inserted = execute_change(copy.insert, copy.values, none);
  if (!inserted) {
    inserted.error().position.reset();
    changed_ = copy.command.table;
    if (!environment_.raised.empty()) inserted.error().sqlstate = std::exchange(environment_.raised, {});
    return std::unexpected(inserted.error());
  }
  if (firings_.any()) {
    const auto statement = Statement::of_sql(copy.insert);
    if (auto fired = run_fired(*statement, copy.values, none, *inserted, {}); !fired) return fired;
  }
  copy.rows += std::exchange(copy.waiting, 0);
  copy.values.clear();
  if (copy.rows >= checked_rows_max && copy_commits() && !copy.command.freeze) session_->check_unique_at_commit();
  if (!copy.command.freeze || copy.rows - copy.committed < freeze_batches * copy.batch_rows) return {};
  copy.committed = copy.rows;
  for (const char* next : {"COMMIT", "BEGIN"}) {
    if (auto done = session_->execute(next); !done) return std::unexpected(done.error());
  }
  return {};
}

/// No statement follows the COPY in its transaction, so its commit can find duplicate keys without a request for each batch.
bool Backend::copy_commits() const { return implicit_ && query_ != nullptr && query_->next == query_->statements.size(); }

void Backend::end_copy(std::optional<SqlError> error) {
  const auto copy = std::move(copy_);
  const bool in_query = query_ != nullptr;
  if (surroundings_.statements != nullptr) {
    const gateway::Ending ending{last_statement_, copy->rows, error ? std::string_view{error->sqlstate} : std::string_view{}};
    surroundings_.statements->add(*account_, ending, net::Loop::now() - copy->began);
  }
  if (error) {
    fail(*std::move(error));
    if (in_query) query_->next = query_->statements.size();
    else skipping_ = true;
  } else {
    put_command_complete(out_, fmt::format("COPY {}", copy->rows));
  }
  if (in_query) run_query();
}

/// Rows in COPY's format.
class Backend::CopyRows final : public sql::RowSink {
 public:
  CopyRows(Backend& backend, const CopyCommand& command, const Statement& statement) : backend_{backend}, command_{command}, statement_{statement}, encoding_{encoding_of(command, backend.settings_)} {}

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    fields_ = fields_of(statement_, columns, {Format::binary}, {});
    put_copy_response(backend_.out_, 'H', fields_.size(), command_.binary ? Format::binary : Format::text);
    Bytes line;
    for (const Field& field : fields_) put_copy_field(line, command_, &field == &fields_.front(), field.name);
    if (command_.binary) put_copy_data(backend_.out_, Bytes{copy_signature} + Bytes(8, '\0'));
    if (command_.header) put_copy_data(backend_.out_, encoding_.shown(line) + '\n');
    return {};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    values = values.first(fields_.size());  // see no_columns
    if (auto put = command_.binary ? put_binary_row(values) : put_line(values); !put) return std::unexpected(put.error().error);
    if (backend_.out_.size() >= output_batch_bytes && !backend_.flush()) return ddb::fail(Code::io, "the client is gone");
    return {};
  }

 private:
  SqlResult<void> put_line(std::span<const sql::ValueView> values) {
    Bytes line;
    for (size_t i = 0; i < values.size(); ++i) {
      Bytes text;
      if (!codec::is_null(values[i])) put_field(text, fields_[i], values[i], backend_.settings_);
      put_copy_field(line, command_, i == 0, codec::is_null(values[i]) ? std::nullopt : std::optional<std::string_view>{text});
    }
    if (auto encoded = encode(line, 0, encoding_); !encoded) return encoded;
    return put_copy_data(backend_.out_, line + '\n'), SqlResult<void>{};
  }
  /// Which has the form of a DataRow.
  SqlResult<void> put_binary_row(std::span<const sql::ValueView> values) {
    for (size_t i = 0; i < values.size(); ++i)
      if (fields_[i].type == oid::unknown && !codec::is_null(values[i])) fields_[i].type = type_of_value(values[i]);
    const size_t begin = backend_.out_.size();
    auto put = put_row(backend_.out_, fields_, values, backend_.settings_);
    if (put) backend_.out_[begin] = 'd';
    return put;
  }

  Backend& backend_;
  const CopyCommand& command_;
  const Statement& statement_;
  const Encoding encoding_;  // the query
  std::vector<Field> fields_;
};

Backend::Tag Backend::copy_out(const Statement& statement, const CopyCommand& command) {
  std::string names;
  for (const auto& column : command.columns) names += (names.empty() ? "" : ", ") + sql::quote_name(column);
  const std::string all = "SELECT " + (names.empty() ? "*" : names) + " FROM " + sql::quote_name(command.table);
  const auto made = command.query.empty() ? make_statement(all) : inner_query(statement, command.query);
  if (!made) return std::unexpected(made.error());
  const std::string& query = (*made)->sql();
  CopyRows rows{*this, command, **made};
  if (auto added = add_functions_for(query); !added) return std::unexpected(added.error());
  auto result = session_->execute(query, {}, rows);
  if (!result) {
    result.error().position.reset();
    return std::unexpected(result.error());
  }
  if (command.binary) put_copy_data(out_, "\xff\xff");
  put_plain(out_, 'c');
  return fmt::format("COPY {}", result->rows);
}

}  // namespace ddb::pg
