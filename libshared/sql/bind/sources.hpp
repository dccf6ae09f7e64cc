// The tables and views that a statement reads, by the names that it gives them.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// In FROM, behind JOIN or behind IN.
struct SourceName {
  size_t schema = 0;  // its token; `name`: it is given none
  size_t name = 0;    // token: a word, quoted or not
};

/// Of the whole statement, sub-queries included, from left to right; and what DELETE is FROM. Without a tree, other words may be among them.
std::vector<SourceName> sources_of(const ParsedStatement& s);

/// True if the statement reads or changes a relation whose name passes the test, or is a trigger on one. Also true without a tree.
bool may_use_relation(const ParsedStatement& s, const std::function<bool(const std::string&)>& test);

/// SELECT is a reserved word, so this is exact without a tree, which a statement may nest too deeply for.
size_t count_selects(const ParsedStatement& s);

/// A call whose first argument names a user's function or a sequence.
struct NamingCall {
  std::string function;         // in lower case
  std::optional<size_t> name;   // the token of that argument; nullopt: it is computed
  bool names_sequence = false;  // nextval(), setval() or currval()
};

/// From left to right. Rights are checked by them, so it also finds those in a statement without a tree, such as CREATE INDEX.
std::vector<NamingCall> naming_calls(const ParsedStatement& s);

/// The names in a definition. Some may be keywords, or those of other things.
struct DefinitionNames {
  std::vector<std::string> targets = {};  // that its statements change, or its foreign keys refer to
  std::vector<std::string> others = {};
  std::optional<std::string> renamed_to = {};
  std::vector<std::string> parents = {};  // of its foreign keys

  static DefinitionNames of(const ParsedStatement& s);
};

/// NEW.x or OLD.x in a trigger.
struct RowReference {
  bool is_new = false;
  std::string column;
  size_t begin = 0, end = 0;  // offsets in the text
  size_t token = 0;           // of the column's name
};

/// Those within `span`, from left to right. As in SQLite, a source of the same SELECT that is called new or old hides the trigger's row.
std::vector<RowReference> row_references(const ParsedStatement& s, TokenSpan span);

}  // namespace ddb::sql
