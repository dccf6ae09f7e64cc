// Follows the relations that the statements of losses apply to, to tell a restored one from a mere namesake (J43).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "backup/prerequisites.hpp"

namespace ddb::backup {

/// Of one database. A restored relation has a new id, so any namesake that has all statements of the dropped one succeeds it.
class Successors {
 public:
  /// Its targets are followed from the next see() on.
  void watch(const Prerequisites& needed);
  /// Takes the changes of the schema in their order; those that only add may be left out.
  void see(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles);
  /// Names the first watched target of `needed` whose name has gone to something else by `last`; nullopt: there is none.
  std::optional<std::string> first_namesake(const Prerequisites& needed, const sql::Schema& last, const sql::Access& roles) const;

 private:
  struct Relation {
    uint64_t id = 0;  // of its latest successor
    std::string name{};
    std::multiset<std::string> statements{};  // when it was last dropped

    bool is_succeeded_by(uint64_t other, const sql::Schema& schema, const sql::Access& roles) const;
  };

  std::map<uint64_t, Relation> relations_;  // by their first ids
};

}  // namespace ddb::backup
