// Materialized views: see translate/materialized.hpp.
#pragma once

#include "pg/definer/relation_definer.hpp"

namespace ddb::pg {

class MaterializedDefiner : public Definer {
 public:
  MaterializedDefiner(const Definer& base, RelationDefiner& relations) : Definer{base}, relations_{relations} {}

  Tag define_materialized(const MaterializedCommand& command, bool alone);

 private:
  Tag create_materialized(const MaterializedCommand& command);
  Tag refresh_materialized(const MaterializedCommand& command);
  Tag drop_materialized(const MaterializedCommand& command);
  Tag rename_materialized(const MaterializedCommand& command);

  RelationDefiner& relations_;
};

}  // namespace ddb::pg
