// A feed as SQL for sqlite3's shell, a transaction a batch. A batch may be run again on a copy that has had it.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "backup/lines.hpp"
#include "backup/times.hpp"
#include "shell/dump.hpp"
#include "shell/portable_table.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::backup {

namespace {

/// Indexes and views by id, which is the order of their creation. No triggers: what they did is among the changes.
struct Derived {
  std::string drop;
  std::string create;
  std::string of;  // the definition of an index's table: the index goes with it

  bool operator==(const Derived&) const = default;
};

/// The tables of one batch as the copy has them.
class CopiedTables {
 public:
  const sql::Table& of(const sql::Table& table) {
    const auto [at, is_new] = tables_.try_emplace(&table);
    if (is_new) at->second = shell::portable_table(table, shell::Defaults::left_out).table;
    return at->second;
  }
  void clear() { tables_.clear(); }

 private:
  std::map<const sql::Table*, sql::Table> tables_;  // never iterated
};

bool same_columns(const sql::Table& was, const sql::Table& is) {
  return std::ranges::equal(was.columns, is.columns, {}, &sql::Column::id, &sql::Column::id);
}

/// Whether a table takes the place of a view, or the other way, as in ATTACH and DETACH PARTITION.
bool changes_kind(const sql::View& view, const Followed& other) {
  return std::ranges::any_of(other.tables, [&](const sql::Table& table) { return sql::same_name(table.name, view.name); });
}

/// A copy that has had the batch has the other kind under this name, and DROP fails for that even with IF EXISTS. A view has no pages.
std::string drop_of_either_kind(const std::string& name) {
  return fmt::format(
      ".once /dev/null\n.dbconfig defensive off\nPRAGMA writable_schema=ON;\n"
      "DELETE FROM sqlite_master WHERE type IN ('view','trigger') AND tbl_name={} COLLATE NOCASE;\n"
      "PRAGMA writable_schema=RESET;\nDROP TABLE IF EXISTS {};\n",
      sql::quote_text(name), sql::quote_name(name));
}

class SqlLines final : public Lines {
 public:
  /// The text may be the same although a column was dropped and added again, or two have exchanged their names.
  bool keeps_rows(const sql::Table& was, const sql::Table& is) const override {
    return was.sql == is.sql && was.rows == is.rows && same_columns(was, is);
  }
  /// Earlier rows need not fit the constraints that the table has now.
  bool tells_history() const override { return false; }

  Result<void> check(const sql::Table& table) const override {
    if (!table.has_rowid() || !sql::rowid_name(table).empty()) return {};
    return fail(Code::refused, "the columns of table " + table.name + " hide its rowid, so SQL cannot name its rows",
                "leave it out, with -t");
  }

  /// Without .bail the shell would go on after an error, and commit the rest. The source has checked the rows.
  std::string begin(const Followed& before, const Followed& after) override {
    std::string text =
        ".bail on\n.timeout 60000\nPRAGMA foreign_keys=OFF;\nPRAGMA ignore_check_constraints=ON;\nBEGIN IMMEDIATE;\n";
    copied_.clear();
    if (before == after) return text;
    for (const auto& [some, other] : {std::tie(before, after), std::tie(after, before)})
      for (const sql::View& view : some.views)
        if (changes_kind(view, other)) text += drop_of_either_kind(view.name);
    return text + statements_of(before, after, &Derived::drop) + statements_of(after, before, &Derived::drop);
  }

  /// REPLACE, because two rows may exchange their unique values at one timestamp.
  std::string change(const RowChange& change) override {
    const sql::Table& table = copied_.of(change.table);
    if (!change.after) return erase(table, *change.before);
    std::string first = is_named_by_key(table, *change.after) && table.has_rowid() ? erase(table, *change.after) : "";
    // To the copy, an equal key with another text is another key.
    if (change.before && std::ranges::count(table.primary_key, sql::Collation::of_type, &sql::KeyColumn::equality) > 0)
      first += erase(table, *change.before);
    return first + insert("INSERT OR REPLACE", table, *change.after);
  }

  std::string drop(const sql::Table& table, Timestamp) override {
    return "DROP TABLE IF EXISTS " + sql::quote_name(table.name) + ";\n";
  }
  std::string reset(const sql::Table& table, Timestamp position) override {
    return drop(table, position) + sql::with_seals(copied_.of(table).sql) + ";\n";
  }
  std::string copy(const sql::Table& table, Timestamp, const sql::Row& row) override {
    return insert("INSERT", copied_.of(table), row);
  }

  std::string end(const Followed& before, const Followed& after) override {
    return (before == after ? "" : statements_of(after, before, &Derived::create)) + "COMMIT;\n";
  }
  std::string resolved(Timestamp position) override {
    return fmt::format("-- resolved {} {}\n", position.value, shown(position));
  }

 private:
  std::map<uint64_t, Derived> derived_of(const Followed& followed) {
    std::map<uint64_t, Derived> all;
    for (const sql::Table& table : followed.tables) {
      std::string of = fmt::format("{} {}", table.rows, table.sql);
      for (const sql::Column& column : table.columns) of += fmt::format(" {}", column.id);
      for (const sql::Index& index : copied_.of(table).indexes) {
        if (index.sql.empty() || index.state != sql::IndexState::public_) continue;
        all[index.id] = {"DROP INDEX IF EXISTS " + sql::quote_name(index.name), sql::with_seals(index.sql), of};
      }
    }
    for (const sql::View& view : followed.views)
      all[view.id] = {"DROP VIEW IF EXISTS " + sql::quote_name(view.name), sql::with_seals(view.sql), {}};
    return all;
  }

  /// Of those in `some` that `others` lacks. The semicolon has a line of its own, for a definition may end in a comment.
  std::string statements_of(const Followed& some, const Followed& others, std::string Derived::* statement) {
    const auto known = derived_of(others);
    std::string text;
    for (const auto& [id, derived] : derived_of(some)) {
      if (const auto same = known.find(id); same != known.end() && same->second == derived) continue;
      text.append(derived.*statement).append(sql::terminator_of(derived.*statement)).append("\n");
    }
    return text;
  }

  /// Otherwise by its rowid. Where rows are stored by another key, two may have the same rowid: one that a gateway has drawn, and one that
  /// a statement has given at another gateway.
  static bool is_named_by_key(const sql::Table& table, const sql::Row& row) {
    const auto is_null = [&](const sql::KeyColumn& column) { return codec::is_null(row.values[table.position(column.column)]); };
    return table.clustering != sql::Clustering::rowid && !table.primary_key.empty() &&
           std::ranges::none_of(table.primary_key, is_null);
  }

  std::string erase(const sql::Table& table, const sql::Row& row) const {
    std::string line = "DELETE FROM " + sql::quote_name(table.name) + " WHERE ";
    if (!is_named_by_key(table, row)) return fmt::format("{}{}={};\n", line, sql::quote_name(sql::rowid_name(table)), row.rowid);
    for (const sql::KeyColumn& column : table.primary_key) {
      const size_t at = table.position(column.column);
      line += (&column == table.primary_key.data() ? "" : " AND ") + sql::quote_name(table.columns[at].name) + "=";
      literals_.append(line, codec::to_view(row.values[at]));
      if (column.type_order.empty() && column.collation != table.columns[at].collation) line += sql::collate_clause(column);
    }
    return line + ";\n";
  }

  std::string insert(std::string_view verb, const sql::Table& table, const sql::Row& row) const {
    std::string names, values;
    if (table.has_rowid() && table.rowid_alias == 0) {
      names = sql::rowid_name(table);
      values = std::to_string(row.rowid);
      if (is_named_by_key(table, row))  // if it is taken, the copy chooses another
        values = fmt::format("nullif({0},(SELECT {1} FROM {2} WHERE {1}={0}))", values, names, sql::quote_name(table.name));
    }
    for (size_t i = 0; i < table.columns.size(); ++i) {
      if (table.columns[i].generated != sql::Generated::no) continue;
      names += (names.empty() ? "" : ",") + sql::quote_name(table.columns[i].name);
      values += values.empty() ? "" : ",";
      literals_.append(values, codec::to_view(row.values[i]));
    }
    return fmt::format("{} INTO {}({}) VALUES({});\n", verb, sql::quote_name(table.name), names, values);
  }

  CopiedTables copied_;
  const shell::Literals literals_;
};

}  // namespace

std::unique_ptr<Lines> sql_lines() { return std::make_unique<SqlLines>(); }

}  // namespace ddb::backup
