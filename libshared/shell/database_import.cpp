#include "shell/database_import.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "shell/many_rows.hpp"
#include "shell/portable_table.hpp"
#include "shell/row_columns.hpp"
#include "shell/same_rows.hpp"
#include "shell/text_import.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::shell {

namespace {

constexpr size_t way_bytes_max = 1 << 20;  // of rows on their way
constexpr size_t resumed_batch_bytes_max = 8 << 20;
constexpr uint64_t skipped_rows_at_once = 10'000;

Result<void> plain(sql::SqlResult<void> done) { return done ? Result<void>{} : std::unexpected(std::move(done.error().error)); }

Result<void> run(sql::Session& session, std::string_view sql) {
  auto done = session.execute(sql);
  return done ? Result<void>{} : std::unexpected(std::move(done.error().error));
}

/// An earlier release may have written the file, so its marks count without seals.
Result<void> define(sql::Session& session, std::string_view create) { return run(session, sql::with_seals(create)); }

Result<uint64_t> count_rows(sql::Session& session, const sql::Table& table) {
  class Count final : public sql::RowSink {
   public:
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      value = static_cast<uint64_t>(std::get<int64_t>(values[0]));
      return {};
    }
    uint64_t value = 0;
  } count;
  const auto done = session.execute(count_query(table), {}, count);
  return done ? Result<uint64_t>{count.value} : std::unexpected(done.error().error);
}

/// A collation decides which rows are equal, so only the user may choose another.
Result<void> check_collation(const SqliteTable& table, const std::string& substitute, const DatabaseImportOptions& options) {
  if (table.own_collation.empty()) return {};
  if (substitute.empty())
    return fail(
        Code::failed, fmt::format("table {} uses the collation {}, which only its program has", table.name, table.own_collation),
        "ddb-route import takes it with --collation NOCASE or --collation BINARY instead, or the other tables if you name them");
  options.report(fmt::format("table {}: collation {} takes the place of {}", table.name, substitute, table.own_collation));
  return {};
}

/// Only a newer SQLite can compute its STORED columns, and so only that will change its rows. Their values are copied.
bool keeps_stored_values(const sql::Table& table) { return has_stored_columns(table) && !sql::can_evaluate(table); }

Result<void> end_transaction(sql::Session& session, const SqliteTable& table) {
  for (const SqliteObject& index : table.indexes)
    if (auto made = define(session, index.sql); !made) return made;
  return run(session, "COMMIT");
}

Result<void> commit_batch(sql::Session& session, ImportCheckpoint& checkpoint) {
  auto done = plain(checkpoint.save(session));
  if (done) done = run(session, "COMMIT");
  if (done) checkpoint.committed();
  return done;
}

/// An index is a job with its own checkpoints, which the repeated statement continues (JB6).
Result<void> end_batches(sql::Session& session, const SqliteTable& table, ImportCheckpoint& checkpoint) {
  if (auto whole = checkpoint.check_end(); !whole) return whole;
  if (auto committed = commit_batch(session, checkpoint); !committed) return committed;
  for (const SqliteObject& index : table.indexes) {
    const auto schema = session.schema();
    if (!schema) return std::unexpected(schema.error());
    const sql::Table* const made = (*schema)->find_table(table.name);
    const auto is_built = [&](const sql::Index& one) { return one.name == index.name && one.state == sql::IndexState::public_; };
    if (made != nullptr && std::ranges::any_of(made->indexes, is_built)) continue;
    if (auto built = define(session, index.sql); !built) return built;
  }
  return checkpoint.erase(session);
}

/// JB8: counts and drops in one transaction, because another import may have filled the table since it was found empty.
Result<void> drop_empty(sql::Session& session, const sql::Table& table) {
  if (auto begun = run(session, "BEGIN"); !begun) return begun;
  const auto rows = count_rows(session, table);
  Result<void> done = rows ? Result<void>{} : std::unexpected(rows.error());
  if (done && *rows > 0) done = fail(Code::try_again, "another process has filled table " + table.name, "run the import again");
  if (done) done = run(session, "DROP TABLE main." + sql::quote_name(table.name));
  if (done) done = run(session, "COMMIT");
  if (!done) session.rollback();
  return done;
}

}  // namespace

sql::SessionOptions import_session_options() {
  sql::SessionOptions options;
  options.foreign_keys = false;  // the rows fit together as they are, and come in any order
  options.unique_check = sql::UniqueCheck::at_commit;
  options.table_text = [](const sql::Table& table, std::string_view create) {
    return keeps_stored_values(table) ? without_stored_expressions(table, create) : std::string{create};
  };
  return options;
}

bool DatabaseImport::wanted(std::string_view name) const {
  return options_.tables.empty() ||
         std::ranges::any_of(options_.tables, [&](const auto& one) { return sql::same_name(one, name); });
}

/// Takes those out of the list that only programs can use, and returns the names of those that come along.
std::vector<std::string> DatabaseImport::take_module_tables(std::vector<SqliteObject>& virtuals) {
  std::vector<std::string> names;
  for (SqliteObject& object : std::exchange(virtuals, {})) {
    const auto table = sql::parse_module_table(sql::parse_statement(object.sql));
    if (!table) {
      virtuals.push_back(std::move(object));
      continue;
    }
    names.push_back(object.name);
    stand_ins_.push_back(sql::stand_in(*table, columns_of(file_.connection(), object.name)));
  }
  return names;
}

Result<void> DatabaseImport::plan(sql::Session& session) {
  auto virtuals = file_.virtual_tables();
  if (!virtuals) return std::unexpected(virtuals.error());
  const auto owners = options_.module_tables ? take_module_tables(*virtuals) : std::vector<std::string>{};
  auto found = file_.tables(owners);
  if (!found) return std::unexpected(found.error());
  for (const SqliteObject& object : *virtuals) {
    if (const auto text = loadable_text(object.sql)) {
      const auto rows = wanted(object.name) ? count_text_rows(file_.connection(), *text) : Result<uint64_t>{0};
      if (!rows)
        return fail(rows.error().code, fmt::format("table {}: {}", object.name, rows.error().message),
                    "name the tables to import");
      found->push_back({.name = object.name, .sql = object.sql, .rows = *rows, .indexes = {}});
    } else if (const auto left = virtual_.add(object.sql); wanted(object.name)) {
      options_.report(left.told);
    }
  }
  for (const auto& name : options_.tables) {
    const auto same = [&](const auto& object) { return sql::same_name(object.name, name); };
    if (std::ranges::none_of(*found, same) && std::ranges::none_of(*virtuals, same))
      return fail(Code::not_found, "the file has no table " + name);
  }
  for (SqliteTable& table : *found)
    if (wanted(table.name)) tables_.push_back({std::move(table)});
  for (const Table& table : tables_)
    if (auto known = check_collation(table.from, file_.substitute(), options_); !known) return known;
  // The longest first, so that none is left alone at the end.
  std::ranges::stable_sort(tables_, std::greater{}, [](const Table& table) { return table.from.rows; });
  for (Table& table : tables_) {
    if (auto looked = look_for(session, table); !looked) return looked;
    if (!table.there) all_.rows += table.from.rows - std::min(table.rows, table.from.rows);
  }
  return {};
}

/// A table that is there must be what an earlier run has made of this one.
Result<void> DatabaseImport::look_for(sql::Session& session, Table& table) {
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const std::string& name = table.from.name;
  const sql::Table* const there = (*schema)->find_table(name);
  if (!options_.resume.empty()) {
    const auto found = table.checkpoint.emplace(options_.resume, name).load(session);
    if (!found) return std::unexpected(found.error());
    table.continues = *found && there != nullptr && there->sql == table.from.sql;
    if (table.continues) {
      table.rows = static_cast<uint64_t>(table.checkpoint->records());
      options_.report(fmt::format("table {} continues after {} rows", name, table.rows));
      return {};
    }
  }
  if (there == nullptr && (*schema)->find_object(name) == nullptr) return {};
  const auto rows = there != nullptr ? count_rows(session, *there) : Result<uint64_t>{0};
  if (!rows) return std::unexpected(rows.error());
  const bool same = there != nullptr && there->sql == table.from.sql;
  const bool as_many = same && *rows == table.from.rows;
  // A full-text table without documents has no rows to compare, only their number.
  const bool only_index = as_many && there->text && there->text->content != sql::Content::own;
  const auto equal = as_many && !only_index ? has_same_rows(session, file_, *there) : Result<bool>{as_many};
  if (!equal) return std::unexpected(equal.error());
  if (*equal || (options_.existing == Existing::skip && !(same && *rows == 0))) {
    table.there = table.done = true;
    table.rows = *rows;
    options_.report(
        fmt::format("table {} is there already, {}: it is left as it is", name, *equal ? "with the same rows" : "and differs"));
    return {};
  }
  if (same && *rows == 0) return drop_empty(session, *there);  // as an interrupted run leaves it
  table.replaces = there != nullptr && options_.existing == Existing::replace;
  if (table.replaces) return {};
  if (same)
    return fail(Code::exists, fmt::format("table {} is there already, and its rows differ from the file's", name),
                "--existing replace puts the file's in its place, --existing skip leaves it");
  return fail(Code::exists, fmt::format("there is a table or view {} already, which is another one", name),
              "drop or rename it, or name the tables to import");
}

Result<bool> DatabaseImport::import_next(sql::Session& session) {
  while (next_ < tables_.size() && tables_[next_].done) ++next_;
  if (stopped_ && !failed_) return interruption();
  if (failed_ || next_ == tables_.size()) return false;
  Table& table = tables_[next_++];
  auto filled = fill(session, table);
  if (filled) return true;
  session.rollback();
  failed_ = true;
  if (!stopped_) filled.error().message = fmt::format("table {}: {}", table.from.name, filled.error().message);
  return std::unexpected(std::move(filled.error()));
}

/// Leaves the table its checkpoint if it is to be imported in batches. Full-text tables and stored columns need all rows at once.
Result<void> DatabaseImport::create(sql::Session& session, Table& table) const {
  if (table.replaces)
    if (auto dropped = run(session, "DROP TABLE main." + sql::quote_name(table.from.name)); !dropped) return dropped;
  if (auto made = define(session, table.from.sql); !made || !table.checkpoint) return made;
  if (auto erased = table.checkpoint->erase(session); !erased) return erased;
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const sql::Table* const made = (*schema)->find_table(table.from.name);
  if (made != nullptr && !made->text && !has_stored_columns(*made) && table.from.rows > options_.batch)
    return table.checkpoint->create(session);
  table.checkpoint.reset();
  return {};
}

Result<void> DatabaseImport::fill(sql::Session& session, Table& table) {
  if (auto begun = run(session, "BEGIN"); !begun) return begun;
  if (auto made = table.continues ? Result<void>{} : create(session, table); !made) return made;
  if (auto copied = copy_rows(session, table); !copied) return copied;
  if (table.from.last_id)
    if (auto moved = run(session, fmt::format("INSERT INTO main.sqlite_sequence VALUES({},{})", sql::quote_text(table.from.name),
                                              *table.from.last_id));
        !moved)
      return moved;
  auto committed = table.checkpoint ? end_batches(session, table.from, *table.checkpoint) : end_transaction(session, table.from);
  table.done = committed.has_value();
  return committed;
}

Result<void> DatabaseImport::copy_rows(sql::Session& session, Table& table) {
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const sql::Table* const made = (*schema)->find_table(table.from.name);
  if (made == nullptr) return fail(Code::internal, "it was made and is not there");
  const auto went_in = [&](uint64_t rows, uint64_t bytes) -> Result<void> {
    table.rows += rows;
    done_.rows += rows;
    done_.bytes += bytes;
    if (options_.progress) options_.progress(done_, all_);
    return stopped_ ? interruption() : Result<void>{};
  };
  if (made->text) return import_text(file_.connection(), sql::text_definition_of(*made), session, went_in);
  const bool copies_stored = !options_.is_remote && keeps_stored_values(*made);
  const RowColumns columns = copies_stored ? row_columns(with_stored_values(*made), true) : row_columns(*made);
  auto from = file_.query(columns.select);
  if (!from) return std::unexpected(from.error());
  ManyRows to{columns.insert, columns.count};
  std::vector<sql::ValueView> values(columns.count);
  Amount batch;
  uint64_t skipped = 0;
  for (bool more = true; more;) {
    if (stopped_) return interruption();
    const auto row = from->next();
    if (!row) return std::unexpected(file_.trouble());
    more = *row;
    if (more) {
      for (size_t i = 0; i < values.size(); ++i) values[i] = from->column(static_cast<int>(i));
      const auto skips = table.checkpoint ? table.checkpoint->skips(values) : false;
      if (!skips) return std::unexpected(skips.error());
      if (*skips) {
        if (++skipped % skipped_rows_at_once == 0 && options_.yield) options_.yield();
        continue;
      }
      to.add(values);
    }
    if (more && !to.full() && to.bytes() < way_bytes_max) continue;
    const size_t rows = to.rows();
    const size_t bytes = to.bytes();
    if (auto in = plain(to.insert(session, rows)); !in) return in;
    if (auto may = went_in(rows, bytes); !may) return may;
    batch = {batch.rows + rows, batch.bytes + bytes};
    if (!table.checkpoint || !more || (batch.rows < options_.batch && batch.bytes < resumed_batch_bytes_max)) continue;
    if (auto committed = commit_batch(session, *table.checkpoint); !committed) return committed;
    if (auto begun = run(session, "BEGIN"); !begun) return begun;
    batch = {};
  }
  return has_stored_columns(*made) ? check_same_rows(session, file_, *made) : Result<void>{};
}

Result<void> DatabaseImport::make(sql::Session& session, const SqliteObject& object, std::string_view kind) {
  if (const std::string used = virtual_.used_by(object.sql); !used.empty()) {
    options_.report(fmt::format("{} {} is left out: it uses {}", kind, object.name, used));
    return {};
  }
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const auto same = [&](const auto& item) {
    return sql::same_name(item.second.name, object.name) && item.second.sql == object.sql;
  };
  if (std::ranges::any_of((*schema)->objects(), same) || std::ranges::any_of(sql::stored_triggers(**schema), same)) return {};
  auto made = define(session, object.sql);
  if (!made) made.error().message = fmt::format("{} {}: {}", kind, object.name, made.error().message);
  return made;
}

Result<void> DatabaseImport::finish(sql::Session& session) {
  for (const char* pragma : {"user_version", "application_id"}) {
    const auto value = file_.setting(pragma);
    if (!value) return std::unexpected(value.error());
    if (*value != 0 && options_.tables.empty())
      if (auto set = run(session, fmt::format("PRAGMA {}={}", pragma, *value)); !set) return set;
  }
  for (const std::string& stand_in : stand_ins_)
    if (auto made = define(session, stand_in); !made) return made;
  const auto triggers = file_.triggers();
  if (!triggers) return std::unexpected(triggers.error());
  const auto views = file_.views();
  if (!views) return std::unexpected(views.error());
  for (const auto& view : *views)
    if (options_.tables.empty())
      if (auto made = make(session, view, "view"); !made) return made;
  for (const auto& trigger : *triggers)
    if (wanted(trigger.table))
      if (auto made = make(session, trigger, "trigger"); !made) return made;
  return {};
}

std::string DatabaseImport::standing() const {
  const auto done = std::ranges::count_if(tables_, &Table::done);
  return fmt::format("{} of {} tables are in, whole: the same command goes on with the others", done, tables_.size());
}

}  // namespace ddb::shell
