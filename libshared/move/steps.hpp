// The output of pg_dump as the statements of a move, in the order in which they run.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::move {

/// Stored in ddb_move.step: never renumber.
enum class Stage {
  tables = 1,      // before the rows; with primary keys and references to them, which would rewrite or check a full table
  indexes = 2,     // after the rows
  references = 3,  // when all tables are at one position (MV2)
  settings = 4,    // the last of copy; one that ddb refuses is left out
  finish = 5,      // when ddb has all rows for good (MV9)
};

struct Step {
  Stage stage = Stage::tables;
  std::string sql{};
  bool names_roles = false;
};

/// Each is a schema and a name.
using RelationNames = std::set<std::vector<std::string>>;

/// Takes the sections of a plain dump, and leaves out its session settings. `late`: the tables that are empty until finish. No I/O.
/// `database_owner`: the role, as SQL, that gets the objects of pg_database_owner.
std::vector<Step> steps_of_dump(std::string pre_data, std::string post_data, const RelationNames& late = {},
                                const std::string& database_owner = "pg_database_owner");

/// The start of a statement on one line, without comments or a password.
std::string headline(std::string_view sql);

}  // namespace ddb::move
