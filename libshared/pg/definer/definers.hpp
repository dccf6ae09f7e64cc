// The definers of one session.
#pragma once

#include "pg/definer/alter_definer.hpp"
#include "pg/definer/cluster_definer.hpp"
#include "pg/definer/materialized_definer.hpp"
#include "pg/definer/schema_definer.hpp"
#include "pg/definer/step_definer.hpp"

namespace ddb::pg {

struct Definers {
  const Definer base;
  KeyForms& forms;
  RelationDefiner relations{base, forms};
  PartitionDefiner partitions{base, relations};
  PolicyDefiner policies{base};
  TypeDefiner types{base};
  StepDefiner steps{base, partitions, policies, types};
  RoutineDefiner routines{base};
  AlterDefiner tables{base, relations, partitions, routines, types};
  MaterializedDefiner materialized{base, relations};
  SchemaDefiner schemas{base, partitions};
  ClusterDefiner cluster{base};
};

}  // namespace ddb::pg
