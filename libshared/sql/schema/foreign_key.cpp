#include "sql/schema/foreign_key.hpp"

#include <algorithm>
#include <map>

#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {
namespace {

/// Reads the constraints of one CREATE TABLE.
class TableParser {
 public:
  TableParser(const Schema& schema, const Table& table)
      : schema_{schema}, table_{table}, s_{parse_statement(table.sql)} {}

  std::vector<ForeignKey> parse() {
    const size_t last = s_.tokens.size();
    size_t open = 0;
    while (open < last && !s_.symbol(open, "(")) ++open;
    if (open == last) return {};
    const size_t close = skip_parentheses(s_, open, last) - 1;
    size_t first = open + 1;
    for (size_t i = first; i <= close; ++i) {
      if (i < close && s_.symbol(i, "(")) i = skip_parentheses(s_, i, close) - 1;
      if (i < close && !s_.symbol(i, ",")) continue;
      definition({first, i});
      first = i + 1;
    }
    for (ForeignKey& key : keys_)
      if (key.name.ends_with(partial_key_suffix))
        key.condition = condition_of(key.name.substr(0, key.name.size() - partial_key_suffix.size()));
    return std::move(keys_);
  }

 private:
  std::string condition_of(const std::string& check) const {
    for (size_t i = 0; i + 4 < s_.tokens.size(); ++i)
      if (s_.is(i, "CONSTRAINT") && s_.is(i + 2, "CHECK") && s_.symbol(i + 4, "(") && s_.name(i + 1) == check)
        return std::string{s_.cut({i + 4, skip_parentheses(s_, i + 4, s_.tokens.size())})};
    return {};
  }

  /// A column with its constraints, or a table constraint. (Constraints need no comma between them.)
  void definition(TokenSpan span) {
    std::vector<size_t> columns;
    if (!span.empty()) columns = positions_of(table_, {s_.name(span.first)});
    size_t begin = span.last;  // of FOREIGN KEY
    const auto with_name = [&](size_t at) { return at >= span.first + 2 && s_.is(at - 2, "CONSTRAINT") ? at - 2 : at; };
    for (size_t i = span.first; i < span.last; ++i) {
      if (s_.is(i, "FOREIGN") && i + 2 < span.last && s_.symbol(i + 2, "(")) {
        const size_t behind = skip_parentheses(s_, i + 2, span.last);
        columns = positions_of(table_, names({i + 3, behind - 1}));
        begin = with_name(i);
        i = behind - 1;
      } else if (s_.symbol(i, "(")) {
        i = skip_parentheses(s_, i, span.last) - 1;
      } else if (s_.is(i, "REFERENCES") && i + 1 < span.last) {
        if (begin == span.last) begin = with_name(i);
        i = references(i + 1, span.last, columns) - 1;
        keys_.back().text = {begin, i + 1};
        if (s_.is(begin, "CONSTRAINT")) keys_.back().name = s_.name(begin + 1);
        begin = span.last;
      }
    }
  }

  /// parent [(columns)] [ON DELETE|UPDATE action] [MATCH name] [[NOT] DEFERRABLE [INITIALLY DEFERRED|IMMEDIATE]]
  size_t references(size_t at, size_t last, const std::vector<size_t>& columns) {
    ForeignKey key;
    key.child = &table_;
    key.child_columns = columns;
    key.parent_name = s_.name(at++);
    std::vector<std::string> parent_columns;
    if (at < last && s_.symbol(at, "(")) {
      const size_t behind = skip_parentheses(s_, at, last);
      parent_columns = names({at + 1, behind - 1});
      at = behind;
    }
    while (at < last) {
      if (s_.is(at, "ON") && at + 2 < last) {
        const bool on_delete = s_.is(at + 1, "DELETE");
        at += 2;
        (on_delete ? key.on_delete : key.on_update) = action(at);
      } else if (s_.is(at, "MATCH")) {
        key.full = s_.text.substr(s_.tokens[at].offset).starts_with(full_match.substr(1));
        at += 2;
      } else if (s_.is(at, "DEFERRABLE") || (s_.is(at, "NOT") && at + 1 < last && s_.is(at + 1, "DEFERRABLE"))) {
        const bool negated = s_.is(at, "NOT");
        at += negated ? 2 : 1;
        key.deferrable = !negated;
        if (at + 1 < last && s_.is(at, "INITIALLY")) {
          key.deferred = !negated && s_.is(at + 1, "DEFERRED");
          at += 2;
        }
      } else {
        break;
      }
    }
    resolve(key, parent_columns);
    keys_.push_back(std::move(key));
    return at;
  }

  KeyAction action(size_t& at) const {
    const size_t word = at++;
    if (s_.is(word, "CASCADE")) return KeyAction::cascade;
    if (s_.is(word, "RESTRICT")) return KeyAction::restrict_;
    ++at;
    if (s_.is(word, "NO")) return KeyAction::no_action;
    return s_.is(word + 1, "NULL") ? KeyAction::set_null : KeyAction::set_default;
  }

  void resolve(ForeignKey& key, const std::vector<std::string>& columns) {
    key.parent = schema_.find_table(key.parent_name);
    if (key.parent == nullptr) return;
    if (columns.empty()) {
      for (const auto& column : key.parent->primary_key) {
        key.parent_columns.push_back(key.parent->position(column.column));
      }
    } else {
      key.parent_columns = positions_of(*key.parent, columns);
      key.mismatch = key.parent_columns.size() != columns.size() || !is_key(*key.parent, key.parent_columns);
    }
    key.mismatch |= key.parent_columns.size() != key.child_columns.size() || key.parent_columns.empty();
  }

  /// The columns, in any order, are the primary key or a unique index over whole columns.
  static bool is_key(const Table& table, const std::vector<size_t>& columns) {
    const auto same = [&](const std::vector<KeyColumn>& key) {
      return key.size() == columns.size() && std::ranges::all_of(key, [&](const KeyColumn& part) {
               return std::ranges::find(columns, table.position(part.column)) != columns.end();
             });
    };
    if (!table.primary_key.empty() && same(table.primary_key)) return true;
    return std::ranges::any_of(table.indexes, [&](const Index& index) {
      return index.unique && !index.has_expressions() && same(index.columns);
    });
  }

  std::vector<std::string> names(TokenSpan span) const {
    std::vector<std::string> out;
    for (size_t i = span.first; i < span.last; i += 2) out.push_back(s_.name(i));
    return out;
  }
  static std::vector<size_t> positions_of(const Table& table, const std::vector<std::string>& names) {
    std::vector<size_t> out;
    for (const auto& name : names) {
      if (const Column* column = table.find_column(name)) out.push_back(table.position(column->id));
    }
    return out;
  }

  const Schema& schema_;
  const Table& table_;
  ParsedStatement s_;
  std::vector<ForeignKey> keys_;
};

}  // namespace

std::unexpected<Error> key_mismatch(const ForeignKey& key) {
  return fail(Code::failed, "foreign key mismatch - \"" + key.child->name + "\" referencing \"" + key.parent_name + "\"",
              "the columns that it refers to need a PRIMARY KEY or a UNIQUE index of their own");
}

std::string and_condition(const ForeignKey& key) { return key.condition.empty() ? "" : " AND " + key.condition; }

std::string set_list(const ForeignKey& key, KeyAction action) {
  std::string out;
  for (const size_t column : key.child_columns) {
    const Column& c = key.child->columns[column];
    const bool fallback = action == KeyAction::set_default && !c.default_sql.empty();
    out += (out.empty() ? "" : ", ") + quote_name(c.name) + " = " + (fallback ? runnable_default(*key.child, c) : "NULL");
  }
  return out;
}

std::vector<ForeignKey> foreign_keys(const Schema& schema, const Table& table) {
  return to_lower(table.sql).contains("references") ? TableParser{schema, table}.parse() : std::vector<ForeignKey>{};
}

std::vector<ForeignKey> foreign_keys(const Schema& schema) {
  std::vector<ForeignKey> keys;
  for (const auto& [id, table] : schema.tables)
    for (auto& key : foreign_keys(schema, table)) keys.push_back(std::move(key));
  return keys;
}

namespace {

/// By ids: names may differ between the sides.
std::vector<uint32_t> ids_of(const Table& table, const std::vector<size_t>& positions) {
  std::vector<uint32_t> ids;
  for (const size_t position : positions) ids.push_back(table.columns[position].id);
  return ids;
}

bool same_columns(const ForeignKey& a, const ForeignKey& b) {
  return a.condition == b.condition && a.child->id == b.child->id && a.parent->id == b.parent->id &&
         ids_of(*a.child, a.child_columns) == ids_of(*b.child, b.child_columns) &&
         ids_of(*a.parent, a.parent_columns) == ids_of(*b.parent, b.parent_columns);
}

/// Some of the columns have values of their own on the other side.
bool has_made(const Schema& own, const Table& table, const std::vector<size_t>& positions) {
  const auto at = own.tables.find(table.id);
  return at != own.tables.end() && std::ranges::any_of(positions, [&](size_t position) {
           return std::ranges::find(at->second.upkeep.made, table.columns[position].id, &MadeColumn::column) !=
                  at->second.upkeep.made.end();
         });
}

}  // namespace

std::vector<ForeignKey> keys_beyond(const Schema& own, const Schema& other) {
  auto known = foreign_keys(own);
  std::erase_if(known, [](const ForeignKey& key) { return key.parent == nullptr; });
  auto keys = foreign_keys(other);
  std::erase_if(keys, [&](const ForeignKey& key) {
    if (key.parent == nullptr || key.mismatch) return true;
    if (!own.tables.contains(key.child->id) && !own.tables.contains(key.parent->id)) return true;
    const bool same = std::ranges::any_of(known, [&](const ForeignKey& one) { return same_columns(one, key); });
    return same && !has_made(own, *key.child, key.child_columns) && !has_made(own, *key.parent, key.parent_columns);
  });
  for (ForeignKey& key : keys) {
    key.on_delete = key.on_update = KeyAction::no_action;
    key.deferred = key.beyond = true;
  }
  return keys;
}

namespace {

/// Child rows, as `c`, whose key is whole.
std::string whole(const ForeignKey& key) {
  std::string out;
  for (const size_t column : key.child_columns) {
    out += (out.empty() ? "c." : " AND c.") + quote_name(key.child->columns[column].name) + " IS NOT NULL";
  }
  return out;
}

/// Those that have some value there.
std::string begun(const ForeignKey& key) {
  std::string out;
  for (const size_t column : key.child_columns) out += (out.empty() ? "c." : " OR c.") + quote_name(key.child->columns[column].name) + " IS NOT NULL";
  return "(" + out + ")";
}

/// The + leaves the comparison to the parent's affinity, as when the child's row came.
std::string parent_of_child(const ForeignKey& key) {
  std::string where;
  for (size_t i = 0; i < key.child_columns.size(); ++i) {
    where += (where.empty() ? "p." : " AND p.") + quote_name(key.parent->columns[key.parent_columns[i]].name) + " = +c." +
             quote_name(key.child->columns[key.child_columns[i]].name);
  }
  return "EXISTS (SELECT 1 FROM main." + quote_name(key.parent->name) + " AS p WHERE " + where + ")";
}

std::string child_rows(const ForeignKey& key) {
  return "main." + quote_name(key.child->name) + " AS c WHERE " + (key.full ? begun(key) : whole(key)) + and_condition(key);
}

}  // namespace

Result<std::string> foreign_key_check_query(const Schema& schema, const Table* table) {
  std::string sql = "SELECT '' AS \"table\", 0 AS \"rowid\", '' AS \"parent\", 0 AS \"fkid\" WHERE 0";
  const auto keys = table == nullptr ? foreign_keys(schema) : foreign_keys(schema, *table);
  std::map<const Table*, size_t> left;  // the constraint declared last is number 0
  for (const ForeignKey& key : keys) ++left[key.child];
  for (const ForeignKey& key : keys) {
    const size_t id = --left[key.child];
    if (key.mismatch) return key_mismatch(key);
    const std::string rowid = rowid_name(*key.child);
    sql += " UNION ALL SELECT " + quote_text(key.child->name) + ", " + (rowid.empty() ? "NULL" : "c." + quote_name(rowid)) + ", " +
           quote_text(key.parent_name) + ", " + std::to_string(id) + " FROM " + child_rows(key);
    if (key.parent != nullptr) sql += " AND NOT " + parent_of_child(key);
  }
  return sql;
}

namespace {

Error refers_to(const ForeignKey& key, std::string_view would) {
  return {Code::failed, "FOREIGN KEY constraint failed",
          "rows of " + key.child->name + " refer to table " + key.parent->name + std::string{would} +
              ": PRAGMA foreign_keys=OFF before the transaction leaves them as they are", {}};
}

KeyDuties duties_of_drop(const Schema& schema, const Table& table, bool asked_for) {
  KeyDuties duties;
  for (const ForeignKey& key : foreign_keys(schema)) {
    if (key.parent != &table || key.child == &table || key.mismatch) continue;
    const std::string rows = child_rows(key) + " AND " + parent_of_child(key);
    const bool cascades = key.on_delete == KeyAction::cascade;
    const bool sets = key.on_delete == KeyAction::set_null || key.on_delete == KeyAction::set_default;
    const std::string_view would = cascades ? ", and would be deleted with it" : sets ? ", and would be changed" : "";
    if (asked_for && cascades) {
      duties.actions.push_back("DELETE FROM " + rows);
      continue;
    }
    if (asked_for && sets) {
      duties.actions.push_back("UPDATE main." + quote_name(key.child->name) + " AS c SET " + set_list(key, key.on_delete) + rows.substr(rows.find(" WHERE ")));
    }
    duties.checks.push_back({"SELECT 1 FROM " + rows + " LIMIT 1", refers_to(key, asked_for ? "" : would)});
  }
  return duties;
}

/// The column that ALTER TABLE adds refers to another table, and is not NULL in the rows that are there.
bool adds_filled_reference(const ParsedStatement& s) {
  const size_t last = s.tokens.size();
  const size_t value = find_word(s, {0, last}, "DEFAULT") + 1;
  return s.head.kind == StatementKind::alter && find_word(s, {0, last}, "ADD") < last && find_word(s, {0, last}, "REFERENCES") < last && value < last &&
         !s.is(value, "NULL");
}

}  // namespace

KeyDuties key_duties(const Schema& schema, const ParsedStatement& ddl, bool asked_for) {
  if (ddl.head.kind == StatementKind::drop && ddl.head.tag == "DROP TABLE" && !ddl.head.object.empty()) {
    const Table* table = schema.find_table(ddl.head.object.back());
    return table == nullptr ? KeyDuties{} : duties_of_drop(schema, *table, asked_for);
  }
  if (!adds_filled_reference(ddl)) return {};
  const size_t name = find_word(ddl, {0, ddl.tokens.size()}, "ADD") - 1;
  const Table* table = schema.find_table(ddl.name(name));
  if (table == nullptr) return {};
  Error error{Code::failed, "Cannot add a REFERENCES column with non-NULL default value", "add it without DEFAULT, then UPDATE the rows", {}};
  return {.actions = {}, .checks = {{"SELECT 1 FROM main." + quote_name(table->name) + " LIMIT 1", std::move(error)}}};
}

}  // namespace ddb::sql
