// What CREATE INDEX says, with the facts that SQLite has no words for. These stand in comments behind its last key:
//
//   CREATE INDEX i ON seat (place /* unique when committed */)
//   CREATE INDEX i ON booking (room, during /* excludes: 1 '=', 0 '&&' tstzrange */) WHERE NOT cancelled
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/index_words.hpp"

namespace ddb::sql {

/// How an index keeps its keys unique.
struct Uniqueness {
  enum class Role : uint8_t {
    unstated,    // earlier releases told constraints by their names
    index,       // it is no constraint, although it may be named as one
    constraint,  // UNIQUE
    deferrable,  // UNIQUE DEFERRABLE; to SQLite, this and the next are not unique (constraint/deferred_unique.hpp)
    deferred,    // the same, INITIALLY DEFERRED
  };
  Role role = Role::unstated;
  bool equal_nulls = false;  // NULLS NOT DISTINCT
  bool primary = false;      // it is the PRIMARY KEY of a partition

  /// What follows the last key; each comment has a space before it.
  std::string encode() const;
  bool operator==(const Uniqueness&) const = default;
};

/// EXCLUDE: no two rows may be related by all of its operators, as two bookings of one room whose times overlap.
struct Exclusion {
  struct Key {
    size_t place = 0;        // as the constraint was declared, from 0
    std::string symbol;      // =, <>, && or -|-
    std::string range = {};  // its type (row/ranges.hpp); empty: SQLite compares the values
    std::string expression = {};

    /// SQL that applies its operator to two expressions.
    std::string relating(const std::string& a, const std::string& b) const;
  };
  std::vector<Key> keys = {};  // in the order of the index: those with = come first, so it finds the rows to compare
  bool deferrable = false;
  bool deferred = false;  // unless the transaction asks otherwise
  std::string where = {};

  /// What follows the last key. Expressions and WHERE are the index's own.
  std::string encode() const;
};

struct IndexDescriptor {
  std::vector<std::string> columns = {};  // the SQL of each key, without ASC and DESC
  std::string where = {};
  Uniqueness uniqueness = {};
  std::optional<Exclusion> exclusion = {};
  IndexWords words = {};
  std::string comment = {};
  ExpressionUses uses = {};
  std::vector<size_t> offsets = {};  // in the statement: of each key, and then of `where` if there is one

  /// Of any text. A damaged mark counts as none.
  static IndexDescriptor decode(std::string_view create);
  /// UNIQUE, and not deferrable.
  bool is_constraint() const { return uniqueness.role == Uniqueness::Role::constraint; }
  bool is_deferrable() const { return uniqueness.role >= Uniqueness::Role::deferrable; }
  bool is_deferred() const { return uniqueness.role == Uniqueness::Role::deferred; }
};

/// Valid until the index changes or ends. Empty for a constraint of CREATE TABLE.
const IndexDescriptor& descriptor_of(const Index& index);
/// The keys of any index as they were declared, without the stand-ins of Uniqueness::equal_nulls.
std::vector<KeyColumn> declared_keys(const Table& table, const Index& index);

/// CREATE INDEX with a role that outranks those before it in Uniqueness::Role.
std::string with_role(std::string create, Uniqueness::Role role);

}  // namespace ddb::sql
