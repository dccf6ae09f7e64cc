// What the names and literals of a parse tree were bound to. Only definitions ask for it (../../translate/binding.hpp).
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Nodes are only compared. Some belong to other trees, such as the CHECK of a domain.
struct Resolutions {
  /// A column's source and its stored name. Both are empty for a value that is computed.
  using ColumnId = std::pair<SourceId, std::string>;
  /// A table, a view or a sequence, where it is read.
  struct Relation {
    std::string name;  // as it is stored
    std::vector<Column> columns;
  };
  struct Origin {
    const Node* source = nullptr;  // nullptr: the row that an expression is about
    std::string relation;
    std::string column;
  };
  struct NamedColumn {
    ColumnId id;
    std::string qualifier;  // the name of its source; empty: none would find it
    bool is_row = false;    // the name means that source as a whole, and `id` is its first column
  };
  struct Literal {
    size_t offset = 0;
    std::string text;
    uint32_t type = oid::unknown;
  };

  std::map<const Node*, Relation> relations;  // by RangeVar
  std::map<ColumnId, Origin> origins;
  std::map<const Node*, NamedColumn> columns;  // by ColumnRef
  std::map<const Node*, uint32_t> fields;      // the type of the record, by the String node of (record).field
  std::set<ColumnId> merged;                   // the columns that USING compares
  std::map<const Node*, std::string> calls;    // stored names of users' functions, by FuncCall
  std::map<const Node*, uint32_t> casts;       // the types to which their arguments are converted, by the argument
  std::set<std::string> objects;               // functions and domains that it runs
  std::set<uint64_t> grouped_keys;             // tables whose primary key in GROUP BY lets it use their other columns
  std::set<uint32_t> types;                    // of all its values
  std::vector<Literal> literals;               // that have got another type than text
  size_t sources = 0;                          // in all its queries

  /// `node`: as Origin::source.
  void add_relation(const Node* node, const std::string& name, const Source& source);
  /// Does nothing if the name is no column and no source.
  void add_column(const Node& reference, Scope& scope);
  void add_merged(const Value& column);
};

}  // namespace ddb::pg::queries
