// Finds what one change of a schema has taken away, and how each part can return.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "backup/prerequisites.hpp"
#include "base/ids.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// Something that a change took away.
struct Loss {
  enum class Kind : uint8_t {
    database,
    table,
    view,
    replaced_table,
    rows,
    column,
    foreign_key,
    index,
    trigger,
    check,
    default_value,
    sequence,
    function,
    type,
    schema,
    extension,
    collation,
    grants
  };

  Kind kind = Kind::table;
  Timestamp before{};                    // the last moment that is known to have it
  Timestamp after{};                     // the first one that is known not to; the next timestamp, if the journal has told it
  std::string database{};                // empty: the main one
  std::vector<std::string> objects{};    // as people name them
  std::vector<std::string> restore{};    // the tables and views whose restore brings it back
  bool merges = false;                   // some of these names, or the database's, are in use at the end of the backups
  std::string definition{};              // of what has no rows of its own: the statement that makes it again
  uint64_t number = 0;                   // of the database
  std::string renamed{};                 // the last name of the database, if that is another one
  Prerequisites prerequisites{};         // of `definition`
  std::string obstacle{};                // the later change that keeps `definition` from bringing it back; empty: none
  std::vector<std::string> sequences{};  // that return with the tables of `restore`
  std::string keyed_table{};             // of a unique index: its table; of a foreign key: its parent
  bool is_of_default_partition = false;  // it is an index of one
  bool is_policy = false;                // it is the trigger that stores one
};

/// Appends what `was` has and `is` has not, so that the last one has to return first. `roles`: those before the change.
/// `blank` has the moments and the database. `with_rows`: the change may have deleted rows of other tables too.
void add_losses(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles, const Loss& blank, bool with_rows,
                std::vector<Loss>& losses);

/// Adds the tables whose rows went with those of `tables`, by ON DELETE CASCADE.
void add_cascades(const sql::Schema& schema, std::vector<std::string>& tables);

}  // namespace ddb::backup
