// Decides what a change does to each definition that depends on what it changes. It has no effects.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "pg/depend/dependencies.hpp"
#include "sql/parse/leniency.hpp"

namespace ddb::pg::depend {

struct Change {
  enum class Verb : uint8_t {
    rename,  // also to another schema
    drop,
    redefine,  // a column gets another type, a view another query, a routine other properties
    extend,    // a table gets another column
    overload,  // another routine of this one's name is created, which may fit its calls better
  };
  Verb verb = Verb::rename;
  std::string object;  // its stored name
  sql::Reference::Kind kind = sql::Reference::Kind::object;
  std::string part = {};  // the column or label
  std::string new_name = {};
  bool cascades = false;

  static Change renaming(std::string object, std::string name) {
    return {.object = std::move(object), .new_name = std::move(name)};
  }
  static Change dropping(std::string object, bool cascades) {
    return {.verb = Verb::drop, .object = std::move(object), .cascades = cascades};
  }
  /// Whether the reference means what is changed.
  bool hits(const sql::Reference& reference) const;
};

enum class Fate : uint8_t {
  keep,
  dangle,   // it is kept, with a warning, and fails until the object is there again
  refresh,  // it is printed again if it can be, and is still right otherwise
  print,    // it gets a new text, and stays the same object
  rebuild,  // the same, and what it has computed is computed again
  drop,
  refuse,
};

struct ChangePlan {
  struct Step {
    Fate fate = Fate::keep;
    Dependent dependent;  // its references have the new names
  };
  /// With those that follow from them: a routine's stored name changes with the types of its arguments.
  std::vector<Change> changes = {};
  /// None is kept or refused. Of those that are dropped, each comes before what it uses.
  std::vector<Step> steps = {};

  /// The stored name of an object afterwards.
  std::string new_name(const std::string& object) const;
};

/// Under ddb.strict, what PostgreSQL refuses is refused even where ddb can do it.
/// Throws a queries::Refusal that names the dependent: 2BP01, 0A000.
ChangePlan plan_changes(Dependencies& dependencies, const std::vector<Change>& changes, sql::Strictness strictness);

/// "constraint c on table t"
std::string described(const Dependent& dependent);

}  // namespace ddb::pg::depend
