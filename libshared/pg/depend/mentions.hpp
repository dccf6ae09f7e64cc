// The names in the parse trees of a definition, before they are bound. They do not depend on the schema.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::depend {

struct Mention {
  enum class Kind : uint8_t {
    relation,  // also where it qualifies a column in SQLite's dialect
    column,
    text,    // a literal, which may be a label, or name a sequence or a routine
    symbol,  // a function, a type, a collation, or a number that a function gets
  };
  Kind kind = Kind::relation;
  std::string name = {};
  size_t offset = 0;        // in bytes of the text
  std::string schema = {};  // that PostgreSQL's dialect writes before a relation
};

/// nullopt: the statement or expression has no tree.
std::optional<std::vector<Mention>> mentions_in_sql(const sql::ParsedStatement& s);
/// The same of a statement in PostgreSQL's dialect.
std::optional<std::vector<Mention>> mentions_in_source(std::string_view statement);

/// Selects the definitions that are worth binding to find the users of one object: those that mention its name, or have no tree.
/// Each definition is parsed once, and its descriptor keeps the names. Any thread.
class Candidates {
 public:
  /// `object`: its stored name.
  Candidates(const sql::Schema& schema, std::string_view object);

  /// With its indexes.
  bool include(const sql::Table& table) const;
  bool include(const sql::SchemaObject& object) const;
  bool include(const sql::Trigger& trigger) const;
  /// `table`: the stored name of its table.
  bool include(const sql::Policy& policy, std::string_view table) const;

 private:
  template <class Definition>
  bool is_mentioned_by(const Definition& definition) const;
  bool is_among(const std::optional<std::set<std::string>>& keys) const;

  std::string stored_key_;
  std::string own_key_;
};

}  // namespace ddb::pg::depend
