#include "pg/protocol/copy_in.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/cause.hpp"
#include "pg/define/create_view.hpp"
#include "pg/execute/leniency_uses.hpp"
#include "pg/protocol/binary_records.hpp"
#include "pg/query/bind/changes.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/values.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/with_parts.hpp"

namespace ddb::pg {

namespace {

constexpr size_t batch_values = 1000;  // of one INSERT: its plan is kept
constexpr size_t batch_rows_max = 200;
constexpr uint64_t freeze_batches =
    10;  // of one transaction, with FREEZE: so few that the session can do it again after a conflict
constexpr uint64_t checked_rows_max = 10'000;  // whose keys are looked up, and locked (K5), though the commit follows at once

/// The table's columns that COPY names, or all that can be given.
SqlResult<std::vector<const sql::Column*>> copied_columns(const sql::Table& table, const std::vector<std::string>& names) {
  std::vector<const sql::Column*> out;
  for (const auto& name : names) {
    const sql::Column* column = table.find_column(name);
    if (column == nullptr)
      return refuse("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", name, table.name));
    out.push_back(column);
  }
  if (!names.empty()) return out;
  for (const sql::Column& column : table.columns) {
    if (column.generated == sql::Generated::no) out.push_back(&column);
  }
  return out;
}

std::string insert_text(const std::string& table, const std::vector<std::string>& columns,
                        const std::vector<bool>& has_relations, size_t rows) {
  std::string out = "INSERT INTO " + sql::quote_name(table) + " (";
  for (size_t i = 0; i < columns.size(); ++i) out += (i == 0 ? "" : ", ") + sql::quote_name(columns[i]);
  if (rows == 0)
    return fmt::format("{}) SELECT {} WHERE 0", out, fmt::join(std::vector<std::string_view>(columns.size(), "NULL"), ", "));
  out += ") VALUES ";
  for (size_t row = 0; row < rows; ++row) {
    for (size_t i = 0; i < columns.size(); ++i) {
      out += i > 0 ? "," : row > 0 ? ",(" : "(";
      const size_t number = row * columns.size() + i + 1;
      out += has_relations[i] ? fmt::format("pg_relation_name(coalesce(to_regclass(?{0}), ?{0}))", number) : "?";
    }
    out += ')';
  }
  return out;
}

}  // namespace

/// The table, or one with the columns of a view that has a trigger.
SqlResult<sql::Table> CopyIn::target_of(const CopyCommand& command, const sql::Schema& schema) {
  if (find_query(schema, command.table) != nullptr)
    return refuse("42809", "cannot copy to materialized view \"" + command.table + "\"");
  if (const sql::Table* const table = schema.find_table(command.table)) return *table;
  if (schema.find_view(command.table) == nullptr) return refuse("42P01", "relation \"" + command.table + "\" does not exist");
  const auto takes_rows = [](const sql::Trigger* one) {
    const auto trigger = trigger_command(*one);
    return trigger && trigger->timing == "INSTEAD OF" && std::ranges::count(trigger->events, "INSERT") > 0;
  };
  if (std::ranges::none_of(schema.triggers_of(command.table), takes_rows))
    return refuse("42809", "cannot copy to view \"" + command.table + "\"", "give it a trigger INSTEAD OF INSERT");
  const Reading reading = planner_.reading_of(schema);
  return define::caught([&] { return define::shape_of(define::Text{reading}, "TABLE " + bound_name(schema, command.table)); });
}

SqlResult<bool> CopyIn::passes_filter(CopyRow fields) {
  std::vector<sql::Parameter> texts;
  for (const std::string& name : copy_->command.filter_columns) {
    sql::Parameter& text = texts.emplace_back();
    for (size_t i = 0; i < fields.size(); ++i)
      if (fields[i] && sql::same_name(copy_->columns[i], name)) text.value = std::string{*fields[i]};
  }
  ReturnedRows found;
  const auto next = copy_->has_triggers && !copy_->command.freeze ? sql::NextPart::batch : sql::NextPart::none;
  const auto ran = define::unplaced(executor_.execute_sql(*copy_->filter, texts, found, {.next_part = next}));
  return ran ? SqlResult<bool>{!found.kept.rows.empty()} : std::unexpected(ran.error());
}

SqlResult<void> CopyIn::begin(const Statement& statement, const CopyCommand& command, bool last) {
  if (state_.settings.parsed().read_only) return refuse("25006", "cannot execute COPY FROM in a read-only transaction");
  const auto schema = schemas_.with_temporaries();
  const auto table = target_of(command, *schema);
  if (!table) return std::unexpected(table.error());
  const auto filter = command.filter.empty() ? nullptr : define::unplaced(planner_.read(command.filter));
  if (!filter) return std::unexpected(filter.error());
  auto columns = copied_columns(*table, command.columns);
  if (!columns) return std::unexpected(columns.error());
  if (auto readied = transaction_.ready_session(); !readied) return readied;
  monitor_.begin_statement(statement);
  if (auto used = use_leniencies(statement, {}, state_.settings, output_); !used) return used;
  if (auto begun = transaction_.begin_implicit(); !begun) return begun;
  copy_ = std::make_unique<Progress>(command);
  copy_->commits = last && transaction_.is_implicit();
  copy_->encoding = encoding_of(command, state_.settings.encoding());
  copy_->schema = schema;
  for (const sql::Column* column : *columns) {
    copy_->columns.push_back(column->name);
    copy_->types.push_back(command.binary ? declared_type(column->type).oid : checked_type(declaration_of(*table, *column)));
    copy_->declared.push_back(copy_->types.back() == oid::unknown ? DeclaredType{}
                                                                  : declared_type(declaration_of(*table, *column)));
    const uint32_t type = copy_->types.back(), element = type_of(type).element, scalar = element != oid::unknown ? element : type;
    const bool needs_check = is_enumeration(scalar) || is_composite(scalar) || (element != oid::unknown && sql::is_typed(*table));
    copy_->checks.push_back(needs_check ? sql::conversion_to(column->type, schema.get()) : sql::Conversion{});
  }
  copy_->filter = *filter;
  if (auto named = copy_->reader.expect(copy_->columns); !named) return copy_.reset(), named;
  const bool may_be_filled = queries::has_trigger_before_insert(*schema, *table);
  for (const sql::Column* column : *columns) {
    const bool is_key = column->id == table->rowid_alias;
    if (is_key && !may_be_filled) copy_->serial_key = copy_->filled.size();
    if (is_key && may_be_filled) copy_->gives_keys = state_.settings.strictness().forbids(sql::Leniency::null_key);
    copy_->has_relations.push_back(queries::holds_relations(*column));
    copy_->filled.push_back(!is_key && !may_be_filled && column->not_null && column->default_sql.empty());
  }
  copy_->has_triggers =
      std::ranges::any_of(schema->triggers, [](const auto& entry) { return trigger_command(entry.second).has_value(); });
  copy_->batch_rows = std::clamp<size_t>(batch_values / std::max<size_t>(columns->size(), 1), 1, batch_rows_max);
  put_copy_response(output_.bytes(), 'G', columns->size(), command.binary ? Format::binary : Format::text);
  output_.flush();
  return {};
}

bool CopyIn::expects(const Message& message) {
  return std::holds_alternative<CopyData>(message) || std::holds_alternative<CopyDone>(message) ||
         std::holds_alternative<CopyFail>(message) || std::holds_alternative<Flush>(message) ||
         std::holds_alternative<Sync>(message);
}

std::optional<Tag> CopyIn::take(const Message& message) {
  DDB_ASSERT(copy_ != nullptr);
  if (const auto* data = std::get_if<CopyData>(&message)) {
    auto taken = read_copied(data->bytes, false);
    if (taken) taken = copy_rows();
    if (!taken) return end(taken);
  }
  if (std::holds_alternative<CopyDone>(message)) return end(finish());
  if (const auto* given_up = std::get_if<CopyFail>(&message))
    return end(refuse("57014", "COPY from stdin failed: " + given_up->reason));
  if (!expects(message)) return end(refuse("08P01", "unexpected message during COPY from stdin"));
  return std::nullopt;
}

/// Whole lines: a character of several bytes may come in two messages, and none has a line's end in it.
SqlResult<void> CopyIn::read_copied(BytesView bytes, bool all) {
  Progress& copy = *copy_;
  if (copy.encoding.is_utf8() || copy.command.binary) return copy.reader.feed(bytes), SqlResult<void>{};
  copy.unread += bytes;
  const size_t end = all ? copy.unread.size() : copy.unread.rfind('\n') + 1;
  const auto text = copy.encoding.to_utf8(std::string_view{copy.unread}.substr(0, end));
  if (!text) return std::unexpected(text.error());
  copy.reader.feed(*text);
  copy.unread.erase(0, end);
  return {};
}

SqlResult<void> CopyIn::copy_rows() {
  Progress& copy = *copy_;
  const auto at_line = [&](SqlError error) {
    error.error = std::move(error.error).with(Cause::none, {});  // so that the report keeps this message
    error.error.message = fmt::format("COPY {}, line {}: {}", copy.command.table, copy.reader.line(), error.error.message);
    return std::unexpected(std::move(error));
  };
  const sql::Strictness strictness = state_.settings.strictness();
  for (;;) {
    auto row = copy.reader.next();
    if (!row) return at_line(row.error());
    if (!*row) return {};
    const CopyRow fields = **row;
    const size_t width = copy.columns.size();
    if (fields.size() < width)
      return at_line(refuse("22P04", "missing data for column \"" + copy.columns[fields.size()] + "\"").error());
    if (fields.size() > width)
      return at_line(refuse(SqlState::bad_copy_file_format, "extra data after last expected column").error());
    const auto passes = copy.filter ? passes_filter(fields) : true;
    if (!passes) return at_line(passes.error());
    for (size_t i = 0; i < width; ++i) {
      sql::Parameter& parameter = copy.values.emplace_back();
      const bool is_null = !fields[i] && *passes;
      // The message is SQLite's, from which the client's words are made.
      if (is_null && (copy.filled[i] || (i == copy.serial_key && !strictness.allows(sql::Leniency::null_key))))
        return at_line(refuse("23502", "NOT NULL constraint failed: " + copy.command.table + "." + copy.columns[i]).error());
      if (!fields[i]) continue;
      const Format format = copy.command.binary ? Format::binary : Format::text;
      auto value = copy.declared[i].exact                              ? take_digits(*fields[i], format)
                   : copy.command.binary && has_records(copy.types[i]) ? take_records(*fields[i], copy.types[i], *copy.schema)
                   : copy.types[i] == oid::interval ? take_fitted(*fields[i], copy.declared[i], format, state_.settings.zone())
                                                    : take_value(*fields[i], copy.types[i], format, state_.settings.zone());
      if (value && copy.types[i] == oid::name && name_of_text(*fields[i]) != *fields[i] &&
          !strictness.allows(sql::Leniency::long_name))
        value = name_of_text(*fields[i]);
      if (value && is_real(copy.types[i]) && !stored_real(*value) && !strictness.allows(sql::Leniency::negative_zero))
        value = stored_real(*std::move(value));
      if (value && !copy.command.binary && has_records(copy.types[i]))
        value = with_stored_times(std::get<std::string>(*value), copy.types[i], *copy.schema, state_.settings.zone());
      if (value) value = fitted(*std::move(value), copy.declared[i]);
      if (value && copy.checks[i]) value = copy.checks[i](codec::to_view(*value));
      if (!value) return at_line(value.error());
      parameter.value = *std::move(value);
    }
    if (!*passes) copy.values.resize(copy.values.size() - width);
    if (!*passes || ++copy.waiting < copy.batch_rows) continue;
    if (auto inserted = insert_copied(false); !inserted) return inserted;
  }
}

SqlResult<void> CopyIn::insert_copied(bool is_last) {
  Progress& copy = *copy_;
  DDB_ASSERT(copy.waiting <= copy.batch_rows);
  DDB_ASSERT(copy.values.size() == copy.waiting * copy.columns.size());
  if (copy.waiting == 0 && !copy.has_triggers) return {};
  const auto next = copy.has_triggers && !is_last && !copy.command.freeze ? sql::NextPart::batch : sql::NextPart::none;
  if (auto minded = switches_.any() ? switches_.mind(copy.command.table) : SqlResult<void>{}; !minded) return minded;
  NoRows none;
  if (copy.insert.empty() || copy.waiting != copy.batch_rows)
    copy.insert = insert_text(copy.command.table, copy.columns, copy.has_relations, copy.waiting);
  auto inserted = executor_.execute_change(copy.insert, copy.values, none,
                                           {.next_part = next, .skips_rules = true, .gives_keys = copy.gives_keys});
  if (!inserted) {
    inserted.error().position.reset();
    errors_.blame(copy.command.table);
    return std::unexpected(inserted.error());
  }
  copy.rows += std::exchange(copy.waiting, 0);
  copy.values.clear();
  // The commit can find duplicate keys without a request for each batch.
  if (copy.rows >= checked_rows_max && copy.commits && !copy.command.freeze) connection_->check_unique_at_commit();
  if (!copy.command.freeze || copy.rows - copy.committed < freeze_batches * copy.batch_rows) return {};
  copy.committed = copy.rows;
  for (const char* command : {"COMMIT", "BEGIN"}) {
    if (auto done = connection_->execute(command); !done) return std::unexpected(done.error());
  }
  return {};
}

SqlResult<void> CopyIn::finish() {
  auto taken = read_copied({}, true);
  copy_->reader.finish();
  if (taken) taken = copy_rows();
  if (taken) taken = insert_copied(true);
  if (!taken || !copy_->commits) return taken;
  errors_.blame(copy_->command.table);
  return transaction_.end_implicit();
}

Tag CopyIn::end(const SqlResult<void>& done) {
  const auto copy = std::move(copy_);
  if (state_.surroundings.statements != nullptr) {
    const gateway::Ending ending{monitor_.last_statement(), copy->rows,
                                 done ? std::string_view{} : std::string_view{done.error().sqlstate}};
    state_.surroundings.statements->add(monitor_.account(), ending, net::Loop::now() - copy->began);
  }
  return done ? Tag{fmt::format("COPY {}", copy->rows)} : std::unexpected(done.error());
}

}  // namespace ddb::pg
