// Keys of many parents of one constraint, for SQL that looks for their children: one query for all of them, not one for each.
#pragma once

#include <cstddef>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "sql/row/query.hpp"
#include "sql/row/rows.hpp"
#include "sql/schema/foreign_key.hpp"

struct sqlite3;

namespace ddb::sql {

/// Equal where the parent's columns hold values equal: 'a' and 'A' may be one key.
Bytes folded(const ForeignKey& key, const std::vector<ValueView>& values);
/// The columns that tell a row from all others: "rowid", or the primary key of a table WITHOUT ROWID.
std::string identity_names(const Table& table);
std::vector<Value> identity(const Table& table, const RowView& row);

/// Of one connection, which has them as a table and a function of its own. Not thread-safe.
class ParentSet {
 public:
  /// `place`: tells the sets of a connection apart. It must outlive the connection's statements.
  ParentSet(sqlite3* db, const std::string& place);
  ParentSet(const ParentSet&) = delete;
  ParentSet& operator=(const ParentSet&) = delete;

  /// Children compare as their parents do, and are not found sooner by each key alone.
  static bool suits(const ForeignKey& key);
  /// An index finds children by their keys: then too many at once would be a scan of all.
  static bool has_index(const ForeignKey& key);

  /// Starts anew. The constraint must outlive its use.
  void begin(const ForeignKey& key);
  /// `after`: what an ON UPDATE CASCADE gives the children. False: the key is there.
  bool add(const std::vector<Value>& key, const std::vector<Value>& after);
  /// This child means another parent, whose key is the same.
  void spare(const std::vector<Value>& child);
  size_t size() const { return first_.size(); }

  /// Rows of the child table that refer to one of them.
  std::string where() const;
  /// The new value of the column at this place of the key, in an UPDATE of such rows.
  std::string new_value(size_t place) const;
  /// One of the keys, by the values of such a row.
  const std::vector<Value>& key_of(const std::vector<ValueView>& child) const;

 private:
  struct Module;
  const std::string table_;
  const std::string function_;
  const ForeignKey* key_ = nullptr;
  std::vector<Value> first_;  // values of the keys' first columns
  struct Entry {
    std::vector<Value> key;
    std::vector<Value> after;
  };
  std::unordered_map<Bytes, Entry> entries_;  // by folded keys
  std::unordered_set<Bytes> spared_;          // children, by what identifies them
};

}  // namespace ddb::sql
