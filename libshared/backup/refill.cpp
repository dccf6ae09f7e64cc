#include "backup/refill.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string>

#include "codec/group_key.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/session.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::backup {

namespace {

class NoRows final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView>) override { return {}; }
};

/// How many rows of a table violate each of its foreign keys. The key that was declared last has the number 0.
using Violations = std::map<int64_t, int64_t>;

/// Counts the rows of PRAGMA foreign_key_check.
class ViolatedKeys final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    ++counts[std::get<int64_t>(values[3])];
    return {};
  }

  Violations counts;
};

bool overwrites(sql::KeyAction action) { return action == sql::KeyAction::set_null || action == sql::KeyAction::set_default; }

bool is_among(const auto& names, const std::string& name) {
  return std::ranges::any_of(names, [&](const std::string& one) { return sql::same_name(one, name); });
}

/// True if one of the table's foreign keys overwrites references to a parent that `is_parent` accepts.
bool can_lose_references(const sql::Table& table, const auto& is_parent) {
  return std::ranges::any_of(descriptor_of(table).foreign_keys,
                             [&](const auto& key) { return overwrites(key.on_delete) && is_parent(key.parent); });
}

/// One table's rows of the backup, in a temporary table: by their stored key, with the rowid and a column for each of the table's.
class SavedRows {
 public:
  /// `conditions`: only the rows that meet one of them are inserted; empty: all.
  SavedRows(const TablePair& tables, std::vector<std::string> conditions)
      : saved_{tables.first},
        present_{tables.second},
        prefix_{sql::row_prefix(saved_)},
        decoder_{saved_},
        name_{fmt::format("temp.ddb_saved_{}", saved_.id)},
        conditions_{std::move(conditions)} {}

  bool has(BytesView key) const { return key.starts_with(prefix_); }

  std::string create_text() const {
    std::string columns;
    for (size_t i = 0; i < saved_.columns.size(); ++i) columns += fmt::format(", c{}", i);
    return fmt::format("CREATE TABLE {} (key BLOB PRIMARY KEY, id{})", name_, columns);
  }

  /// Statements that leave only the wanted rows. A condition needs the names, affinities and collations of the saved columns.
  /// `with_references`: references() is going to need those of all partitions.
  std::vector<std::string> selection_texts(bool with_references) const {
    if (conditions_.empty()) return {};
    const std::string typed = name_ + "_typed", key = sql::quote_name(saved_.name + " saved key");
    std::string values;
    for (size_t i = 0; i < saved_.columns.size(); ++i) values += fmt::format("c{}, ", i);
    std::vector texts{fmt::format("CREATE TABLE {} ({}, {})", typed, sql::declared_columns(saved_), key),
                      fmt::format("INSERT INTO {} SELECT {}key FROM {}", typed, values, name_)};
    for (const std::string& condition : conditions_) texts.push_back(fmt::format("DELETE FROM {} WHERE {}", typed, condition));
    const auto is_any = [](const std::string&) { return true; };
    if (with_references && (can_lose_references(saved_, is_any) || can_lose_references(present_, is_any)))
      texts.push_back(fmt::format("CREATE TABLE {0}_all AS SELECT * FROM {0}", name_));
    texts.push_back(fmt::format("DELETE FROM {} WHERE key IN (SELECT {} FROM {})", name_, key, typed));
    return texts;
  }

  /// Of a row, with a key for each index.
  uint64_t mean_bytes() const { return bytes_ / std::max<uint64_t>(records_, 1); }

  Result<void> take(sql::Session& session, const Record& record) {
    std::vector<sql::Parameter> values{{{}, codec::Blob{record.key}}};
    std::string text = fmt::format("DELETE FROM {} WHERE key = ?", name_);
    if (record.value) {
      ++records_;
      bytes_ += record.value->size() + record.key.size() * (1 + saved_.indexes.size());
      auto row = decoder_.decode(record.key, *record.value);
      if (!row) return std::unexpected(row.error());
      values.push_back({{}, row->rowid});
      for (sql::Value& value : row->values) values.push_back({{}, std::move(value)});
      text = fmt::format("REPLACE INTO {} VALUES ({})", name_, fmt::join(std::vector(values.size(), '?'), ","));
    }
    NoRows none;
    const auto done = session.execute(text, values, none);
    return done ? Result<void>{} : std::unexpected(done.error().error);
  }

  /// Without a key, rows are told apart by their rowids, and those of another table say nothing about the saved rows.
  Result<void> check_rowids(sql::Session& session) const {
    if (!saved_.primary_key.empty() || saved_.id == present_.id) return {};
    const auto found = session.execute(fmt::format("SELECT 1 FROM main.{} LIMIT 1", sql::quote_name(present_.name)));
    if (!found) return std::unexpected(found.error().error);
    if (found->rows == 0) return {};
    return fail(Code::refused, "table " + present_.name + " is not the one that was saved, and has rows but no primary key",
                "no row was added: restore it beside the present one with --as, and choose its rows by hand");
  }

  /// Returns the number of saved rows whose keys belong to rows with other values now.
  Result<uint64_t> count_replaced(sql::Session& session) const {
    const std::string table = "main." + sql::quote_name(present_.name);
    auto found = session.execute(fmt::format("SELECT 1 FROM {} LIMIT 1", table));
    if (found && found->rows > 0)
      found = session.execute(fmt::format("SELECT 1 FROM {} s WHERE EXISTS (SELECT 1 FROM {} t WHERE {} AND NOT ({}))", name_,
                                          table, same_key_text(), same_values_text({})));
    return found ? Result<uint64_t>{found->rows} : std::unexpected(found.error().error);
  }

  /// Statements for the values of a key that its ON DELETE SET NULL or SET DEFAULT has overwritten.
  struct References {
    std::string restore;
    std::string list_rest;  // then, the rows that still lack them
  };

  /// Run them before the parents return. `parents`: those that do; nullptr: their table is new. `was_emptied`: any row may be a
  /// newer one with an old key. nullopt: the key has overwritten nothing, or the saved table lacks a column of it.
  std::optional<References> references(const sql::ForeignKey& key, const SavedRows* parents, bool was_emptied) const {
    const auto is_parent = [&](const std::string& name) { return sql::same_name(name, key.parent_name); };
    if (!overwrites(key.on_delete) && !can_lose_references(saved_, is_parent)) return std::nullopt;
    std::vector<std::string> names, saved, conditions{same_key_text()}, parent, parent_key;
    for (size_t i = 0; i < key.child_columns.size(); ++i) {
      const sql::Column& column = key.child->columns[key.child_columns[i]];
      if (saved_.find_column(column.name) == nullptr) return std::nullopt;
      const std::string name = sql::quote_name(column.name), value = saved_value(column);
      parent.push_back(
          fmt::format("p.{}{} = {}", sql::quote_name(key.parent->columns[key.parent_columns[i]].name), key.collate(i), value));
      parent_key.push_back(fmt::format("({}){}", value, key.collate(i)));
      conditions.push_back(value + " IS NOT NULL AND " + same_or_overwritten_text(column));
      const bool is_set = key.set_on_delete.empty() || std::ranges::count(key.set_on_delete, key.child_columns[i]) > 0;
      if (is_set && !substitutes(column).empty()) names.push_back(name), saved.push_back(value);
    }
    if (names.empty()) return std::nullopt;
    conditions.push_back(fmt::format("(t.{}) IS NOT ({})", fmt::join(names, ", t."), fmt::join(saved, ", ")));
    if (const auto selected = parents != nullptr ? parents->selected_keys_text(key) : std::nullopt)
      conditions.push_back(fmt::format("({}) IN ({})", fmt::join(parent_key, ", "), *selected));
    if (!key.condition.empty()) {  // its names must not mean the columns of `s`
      std::vector<std::string> row;
      for (const sql::Column& column : key.child->columns)
        row.push_back(fmt::format("t.{0} AS {0}", sql::quote_name(column.name)));
      conditions.push_back(fmt::format("(SELECT {} FROM (SELECT {}))", key.condition, fmt::join(row, ", ")));
    }
    const std::string table = sql::quote_name(present_.name), overwritten = fmt::format("{}", fmt::join(conditions, " AND "));
    const std::string all = conditions_.empty() ? name_ : name_ + "_all";
    References texts{fmt::format("UPDATE OR ABORT main.{} AS t SET ({}) = ({}) FROM {} s WHERE {}", table, fmt::join(names, ", "),
                                 fmt::join(saved, ", "), all, overwritten),
                     fmt::format("SELECT 1 FROM {} s, main.{} t WHERE {}", all, table, overwritten)};
    if (was_emptied || has_drawn_keys()) texts.restore += " AND " + same_rest_text();
    if (was_emptied && conditions_.empty()) texts.list_rest += " AND " + same_rest_text();  // count_replaced() finds the others
    if (parents != nullptr)
      texts.restore += fmt::format(" AND NOT EXISTS (SELECT 1 FROM main.{} p WHERE {})", sql::quote_name(key.parent->name),
                                   fmt::join(parent, " AND "));
    return texts;
  }

  /// A number that was drawn again says nothing about the row that has it. Any other key stands for the same thing as before.
  bool has_drawn_keys() const {
    const auto is_drawn = [&](const sql::KeyColumn& key) {
      return key.column == present_.rowid_alias || !sql::drawn_by(*present_.column(key.column)).empty();
    };
    return present_.primary_key.empty() || std::ranges::any_of(present_.primary_key, is_drawn);
  }

  const std::string& table() const { return present_.name; }

  /// OR ABORT, because the table's own ON CONFLICT REPLACE would delete a newer row.
  std::string insert_text() const {
    std::vector<std::string> names, values;
    const std::string rowid = sql::rowid_name(present_);
    if (saved_.primary_key.empty()) {
      names.push_back(rowid);
      values.emplace_back("s.id");
    } else if (saved_.has_rowid() && present_.has_rowid() && present_.rowid_alias == 0 && !rowid.empty()) {
      names.push_back(rowid);  // a row that has got another key since may have it
      values.push_back(fmt::format("iif(s.id IN (SELECT {} FROM main.{}), NULL, s.id)", rowid, sql::quote_name(present_.name)));
    }
    for (size_t i = 0; i < saved_.columns.size(); ++i) {
      if (present_.find_column(saved_.columns[i].name)->generated != sql::Generated::no) continue;
      names.push_back(sql::quote_name(saved_.columns[i].name));
      values.push_back(fmt::format("s.c{}", i));
    }
    return fmt::format(
        "INSERT OR ABORT INTO main.{0} ({1}) SELECT {2} FROM {3} s WHERE NOT EXISTS (SELECT 1 FROM main.{0} t WHERE {4})",
        sql::quote_name(present_.name), fmt::join(names, ", "), fmt::join(values, ", "), name_, same_key_text());
  }

 private:
  /// A query for the values that `key` can refer to, if only some partitions of this table return.
  std::optional<std::string> selected_keys_text(const sql::ForeignKey& key) const {
    std::vector<std::string> values;
    for (const auto position : key.parent_columns) {
      const sql::Column& column = key.parent->columns[position];
      if (conditions_.empty() || saved_.find_column(column.name) == nullptr) return std::nullopt;
      values.push_back(saved_value(column));
    }
    return fmt::format("SELECT {} FROM {} s", fmt::join(values, ", "), name_);
  }

  /// What the saved row `s` has for a present column.
  std::string saved_value(const sql::Column& column) const {
    return sql::typed_value(present_, column, fmt::format("s.c{}", saved_.position(saved_.find_column(column.name)->id)));
  }

  /// What a foreign key may have put in the place of a saved value of this present column. The key may have changed since.
  std::set<std::string> substitutes(const sql::Column& column) const {
    std::set<std::string> values;
    for (const sql::Table* const table : {&saved_, &present_}) {
      for (const auto& key : descriptor_of(*table).foreign_keys) {
        if (!overwrites(key.on_delete) || !is_among(key.columns, column.name)) continue;
        const std::string& usual = table->find_column(column.name)->default_sql;
        values.insert(key.on_delete == sql::KeyAction::set_default && !usual.empty() ? sql::default_expression(usual) : "NULL");
      }
    }
    return values;
  }

  /// The condition that `t` has the value of `s` in this column, or a substitute.
  std::string same_or_overwritten_text(const sql::Column& column) const {
    std::set<std::string> values = substitutes(column);
    values.insert(saved_value(column));
    const std::string test = fmt::format("t.{} IS (", sql::quote_name(column.name));
    return fmt::format("({}{}))", test, fmt::join(values, ") OR " + test));
  }

  /// The same for all saved columns. Otherwise it may be another row.
  std::string same_rest_text() const {
    std::set<std::string> overwritten;
    std::string text;
    for (const sql::Column& column : present_.columns) {
      if (saved_.find_column(column.name) == nullptr || substitutes(column).empty()) continue;
      overwritten.insert(sql::to_lower(column.name));
      text += " AND " + same_or_overwritten_text(column);
    }
    return same_values_text(overwritten) + text;
  }

  /// The condition that `t` has the values of `s` in all saved columns but these, which are in lower case.
  std::string same_values_text(const std::set<std::string>& except) const {
    std::vector<std::string> present{"0"}, saved{"0"};
    for (const sql::Column& column : saved_.columns) {
      const sql::Column& now = *present_.find_column(column.name);
      if (now.generated != sql::Generated::no || except.contains(sql::to_lower(now.name))) continue;
      present.push_back("t." + sql::quote_name(now.name) + " COLLATE BINARY");
      saved.push_back(saved_value(now));
    }
    return fmt::format("({}) IS ({})", fmt::join(present, ", "), fmt::join(saved, ", "));
  }

  /// The condition that the present row `t` has the key of `s`.
  std::string same_key_text() const {
    if (saved_.primary_key.empty()) return fmt::format("t.{} = s.id", sql::rowid_name(present_));
    std::vector<std::string> conditions;
    for (const sql::KeyColumn& key : present_.primary_key) {
      const sql::Column& column = *present_.column(key.column);
      conditions.push_back(fmt::format("t.{} {} {}{}", sql::quote_name(column.name),
                                       column.not_null || column.id == present_.rowid_alias ? "=" : "IS", saved_value(column),
                                       sql::collate_clause(key)));
    }
    return fmt::format("{}", fmt::join(conditions, " AND "));
  }

  const sql::Table& saved_;
  const sql::Table& present_;
  const Bytes prefix_;
  sql::RowDecoder decoder_;
  const std::string name_;
  const std::vector<std::string> conditions_;
  uint64_t records_ = 0;
  uint64_t bytes_ = 0;
};

std::vector<std::string> key_names(const sql::Table& table) {
  std::vector<std::string> names;
  for (const sql::KeyColumn& key : table.primary_key) names.push_back(sql::to_lower(table.column(key.column)->name));
  return names;
}

Error lacks_parents(const std::string& child, const std::string& parent) {
  return {Code::failed, fmt::format("FOREIGN KEY constraint failed: table {} refers to rows that table {} lacks", child, parent),
          "no row was added: name the tables that these rows refer to as well, with --table"};
}

/// The tables that get rows without regard to their foreign keys, and their violations before that.
using Unchecked = std::vector<std::pair<const SavedRows*, Violations>>;

class Refill {
 public:
  Refill(sql::Session& session, const RefillJob& job) : session_{session}, job_{job} {
    for (const TablePair& pair : job.tables) {
      const auto wanted = job.wanted_rows.find(pair.first.id);
      saved_.emplace_back(pair, wanted == job.wanted_rows.end() ? std::vector<std::string>{} : wanted->second);
    }
    for (const TablePair& pair : job.referrers) saved_.emplace_back(pair, std::vector<std::string>{});
  }

  Result<void> read(Archive& archive, Timestamp at, const std::function<void()>& yield) {
    for (const SavedRows& rows : saved_) {
      if (auto made = run(rows.create_text()); !made) return std::unexpected(made.error());
    }
    return archive.walk_keys(
        at,
        [&](Record& record, bool) -> Result<void> {
          record.key = codec::logical_key(record.key);
          const auto rows = std::ranges::find_if(saved_, [&](const SavedRows& one) { return one.has(record.key); });
          return rows == saved_.end() ? Result<void>{} : rows->take(session_, record);
        },
        [&](const Position&) -> Result<void> {
          yield();
          return {};
        });
  }

  Result<Refilled> insert() {
    if (auto set = session_.mind(true, false); !set) return std::unexpected(set.error());
    auto done = run_all({"PRAGMA ignore_check_constraints = ON"});  // only those that rows violated when they were added
    for (auto rows = saved_.begin(); done && rows != saved_.end(); ++rows) done = run_all(rows->selection_texts(job_.exact));
    if (done) done = run_all({"BEGIN", "PRAGMA defer_foreign_keys = ON"});
    for (auto rows = saved_.begin(); done && rows != saved_.end(); ++rows) done = rows->check_rowids(session_);
    if (done) done = job_.prepare(session_);
    if (done && job_.exact) done = restore_references();
    for (const SavedRows& rows : filled())
      if (done && job_.exact) done = check_replaced(rows);
    if (!done) return std::unexpected(done.error());
    uint64_t count = 0, bytes = 0;
    const auto added = [&](const SavedRows& rows, const Result<uint64_t>& changes) -> Result<void> {
      return changes.transform([&](uint64_t more) { count += more, bytes += more * rows.mean_bytes(); });
    };
    // Tables with a NOT VALID key come last, so that their orphans are counted once the other parents have returned.
    Unchecked unchecked;
    for (const SavedRows& rows : filled()) {
      if (!has_only_valid_keys(rows)) unchecked.emplace_back(&rows, Violations{});
      else if (done) done = added(rows, run(rows.insert_text()));
    }
    for (auto& [rows, before] : unchecked)
      if (done) done = violations_in(rows->table()).transform([&](Violations found) { before = std::move(found); });
    for (const auto& [rows, before] : unchecked)
      if (done) done = added(*rows, insert_unchecked(*rows));
    for (const auto& [rows, before] : unchecked)
      if (done) done = check_keys(rows->table(), before, unchecked);
    if (!done) return std::unexpected(done.error());
    if (count > 0) job_.before_commit(bytes);
    std::vector<std::string> statements;
    add_rebuilds(statements);
    statements.emplace_back("COMMIT");
    done = run_all(statements);
    return done ? Result<Refilled>{{count, lacks_}} : std::unexpected(done.error());
  }

  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  Result<void> restore_references() {
    const auto schema = session_.present_schema();
    const auto refilled = filled() | std::views::transform(&SavedRows::table);
    for (const SavedRows& rows : saved_) {
      const sql::Table* const table = schema->find_table(rows.table());
      for (const sql::ForeignKey& key : table != nullptr ? sql::foreign_keys(*schema, *table) : std::vector<sql::ForeignKey>{}) {
        const bool is_new = is_among(job_.new_tables, key.parent_name);
        if (key.parent == nullptr || key.mismatch || (!is_new && !is_among(refilled, key.parent_name))) continue;
        const auto is_parent = [&](const SavedRows& one) { return sql::same_name(one.table(), key.parent_name); };
        const SavedRows* const parents = is_new ? nullptr : &*std::ranges::find_if(saved_, is_parent);
        const auto texts = rows.references(key, parents, is_among(refilled, rows.table()));
        if (auto done = texts ? restore_references(*texts, key) : Result<void>{}; !done) return done;
      }
    }
    return {};
  }

  Result<void> restore_references(const SavedRows::References& texts, const sql::ForeignKey& key) {
    const std::string what = fmt::format("table {} lacks its references to {}", key.child->name, key.parent_name);
    if (auto done = run_all({texts.restore}); !done) return done;
    const auto rest = session_.execute(texts.list_rest);
    if (!rest) return std::unexpected(rest.error().error);
    if (rest->rows > 0) lacks_.push_back(fmt::format("{} in {} of its rows", what, rest->rows));
    return {};
  }

  /// Those of the job's tables; its referrers follow them.
  std::ranges::subrange<std::deque<SavedRows>::const_iterator> filled() const {
    return {saved_.begin(), saved_.begin() + std::ssize(job_.tables)};
  }

  bool has_only_valid_keys(const SavedRows& rows) const {
    const auto schema = session_.present_schema();
    const sql::Table* const table = schema->find_table(rows.table());
    return table == nullptr || std::ranges::all_of(descriptor_of(*table).foreign_keys, [](const auto& key) { return key.valid; });
  }

  /// Rows that are older than a NOT VALID key may violate it. Keys are waived only all together, so check_keys() must follow.
  Result<uint64_t> insert_unchecked(const SavedRows& rows) {
    if (auto set = session_.mind(false, false); !set) return std::unexpected(set.error());
    auto changes = run(rows.insert_text());
    const auto set = session_.mind(true, false);
    return set || !changes ? changes : std::unexpected(set.error());
  }

  Result<Violations> violations_in(const std::string& table) {
    ViolatedKeys violated;
    const auto done = session_.execute(fmt::format("PRAGMA foreign_key_check({})", sql::quote_name(table)), {}, violated);
    return done ? Result<Violations>{std::move(violated.counts)} : std::unexpected(done.error().error);
  }

  /// The orphans that the table had `before` are excused, unless their parents may have returned since, which would hide new ones.
  Result<void> check_keys(const std::string& name, Violations before, const Unchecked& unchecked) {
    auto after = violations_in(name);
    if (!after) return std::unexpected(after.error());
    const auto schema = session_.present_schema();
    const sql::Table* const table = schema->find_table(name);
    if (table == nullptr) return fail(Code::conflict, "table " + name + " has been renamed or dropped meanwhile", "try again");
    for (const auto [number, key] : descriptor_of(*table).foreign_keys | std::views::reverse | std::views::enumerate) {
      const auto is_parent = [&](const auto& one) { return sql::same_name(one.first->table(), key.parent); };
      const int64_t excused = std::ranges::any_of(unchecked, is_parent) ? 0 : before[number];
      if ((*after)[number] <= excused) continue;
      if (key.valid) return std::unexpected(lacks_parents(name, key.parent));
      warnings_.push_back(
          fmt::format("warning: table {} refers to rows that table {} lacks, which its NOT VALID key allows: "
                      "if the backup has them, --missing restores them",
                      name, key.parent));
    }
    return {};
  }

  Result<void> check_replaced(const SavedRows& rows) {
    const auto count = rows.count_replaced(session_);
    if (!count || *count == 0) return count ? Result<void>{} : std::unexpected(count.error());
    const std::string what = fmt::format("table {} has other values for {} of the saved keys", rows.table(), *count);
    if (rows.has_drawn_keys())
      return fail(Code::refused, "the restore would not be exact: " + what + ", which may have been drawn again",
                  "no row was added: restore it beside the present one with --as, or leave --exact out to keep the newer rows");
    warnings_.push_back("warning: " + what + ": these newer rows stay, and --as restores the saved ones beside them");
    return {};
  }

  Result<void> run_all(const std::vector<std::string>& statements) {
    for (const std::string& statement : statements)
      if (const auto done = run(statement); !done) return std::unexpected(done.error());
    return {};
  }

  /// Triggers keep the index of a full-text table whose documents are in another table, and none fires.
  void add_rebuilds(std::vector<std::string>& statements) const {
    const auto schema = session_.present_schema();
    for (const auto& [id, table] : schema->tables) {
      const auto is_content = [&](const TablePair& pair) { return sql::same_name(pair.second.name, table.text->content_table); };
      if (table.text && table.text->content == sql::Content::external && std::ranges::any_of(job_.tables, is_content))
        statements.push_back(fmt::format("INSERT INTO {0} ({0}) VALUES ('rebuild')", sql::quote_name(table.name)));
    }
  }

  Result<uint64_t> run(const std::string& statement) {
    auto done = session_.execute(statement);
    if (done) return static_cast<uint64_t>(done->changes);
    Error error = std::move(done.error().error);
    if (done.error().sqlstate == "23503") {
      const Error named = lacks_parents(error.about().table, error.about().parent);
      error.hint = named.hint;
      if (!error.about().parent.empty()) error.message = named.message;
    } else if (done.error().sqlstate.starts_with("23")) {
      error.hint = "no row was added: restore the table beside the present one with --as, and choose its rows by hand";
    }
    return std::unexpected(std::move(error));
  }

  sql::Session& session_;
  const RefillJob& job_;
  std::deque<SavedRows> saved_;
  std::vector<std::string> warnings_;
  std::vector<std::string> lacks_;
};

}  // namespace

Result<void> check_refill(const TablePair& tables) {
  const auto& [saved, present] = tables;
  const auto refuse = [&](const std::string& why) {
    return fail(Code::refused, "table " + tables.second.name + " " + why,
                "restore it beside the present one with --as, and choose its rows by hand");
  };
  if (present.text && present.text->content != sql::Content::own) return refuse("has no documents of its own");
  for (const sql::Column& column : saved.columns) {
    const sql::Column* const now = present.find_column(column.name);
    if (now == nullptr) return refuse("has no column " + column.name + " any more");
    // A change of type converts the values that are there, maybe by an expression.
    if (!sql::same_name(sql::without_affinity_suffix(now->type), sql::without_affinity_suffix(column.type)))
      return refuse("has another type in column " + column.name + " now");
  }
  if (key_names(saved) != key_names(present)) return refuse("has another primary key now");
  if (saved.primary_key.empty() && sql::rowid_name(present).empty())
    return refuse("has no primary key, and its columns hide its rowid");
  return {};
}

std::vector<TablePair> referrers_of(const sql::Schema& named, const sql::Schema& saved, const sql::Schema& present,
                                    bool has_same_ids) {
  std::vector<TablePair> referrers;
  for (const auto& [id, table] : present.tables) {
    const auto is_named = [&](const std::string& name) { return named.find_table(name) != nullptr; };
    const auto& keys = descriptor_of(table).foreign_keys;
    if (std::ranges::none_of(keys, is_named, &sql::TableDescriptor::ForeignKey::parent) || is_named(table.name)) continue;
    const sql::Table* const was = has_same_ids && saved.tables.contains(id) ? &saved.tables.at(id) : saved.find_table(table.name);
    const bool is_namesake = was != nullptr && has_same_ids && was->id != id && present.tables.contains(was->id);
    if (was == nullptr || is_namesake) continue;
    if (can_lose_references(*was, is_named) || can_lose_references(table, is_named)) referrers.emplace_back(*was, table);
  }
  return referrers;
}

Result<Refilled> refill(Connection& connection, Archive& archive, Timestamp at, const RefillJob& job) {
  Result<Refilled> refilled;
  // The key of a strict client has not advanced its sequence, and must not do so now.
  const bool is_strict = std::ranges::any_of(job.tables, [](const TablePair& tables) {
    return sql::has_key_sequence(tables.second) && sql::key_sequence_of(tables.second).is_strict;
  });
  const auto work = [&](sql::Session& session) {
    Refill refill{session, job};
    auto read = refill.read(archive, at, [&] { connection.sleep({}); });
    if (read) refilled = refill.insert();
    if (read && refilled)
      for (const std::string& warning : refill.warnings()) connection.note(warning);
    return read;
  };
  const auto done = connection.with_session(job.database, work, is_strict);
  return done ? refilled : std::unexpected(done.error());
}

}  // namespace ddb::backup
