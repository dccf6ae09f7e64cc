// ALTER TABLE, one change after the other.
#pragma once

#include <string>
#include <vector>

#include "pg/definer/partition_definer.hpp"
#include "pg/definer/relation_definer.hpp"
#include "pg/definer/routine_definer.hpp"
#include "pg/definer/type_definer.hpp"

namespace ddb::pg {

class AlterDefiner : public Definer {
 public:
  AlterDefiner(const Definer& base, RelationDefiner& relations, RoutineDefiner& routines, TypeDefiner& types)
      : Definer{base}, relations_{relations}, routines_{routines}, types_{types} {}

  std::string alter(const AlterCommand& command, bool alone);

 private:
  void act(const AlterCommand& command, const AlterCommand::Action& action, bool sole);
  std::vector<std::string> what_goes_with(const sql::Table& table, const std::string& column);
  void may_alter(const AlterCommand& command);
  bool add_key(const std::string& sql, bool alone);
  bool drop_numbering_key(const std::string& sql, const std::string& table, const std::string& constraint);

  RelationDefiner& relations_;
  RoutineDefiner& routines_;
  TypeDefiner& types_;
};

}  // namespace ddb::pg
