// The definers of one session.
#pragma once

#include "pg/definer/alter_definer.hpp"
#include "pg/definer/cluster_definer.hpp"
#include "pg/definer/collation_definer.hpp"
#include "pg/definer/domain_definer.hpp"
#include "pg/definer/object_definer.hpp"
#include "pg/definer/policy_definer.hpp"
#include "pg/definer/schema_definer.hpp"

namespace ddb::pg {

class Definers : Definer {
 public:
  Definers(const Definer& base, KeyForms& forms) : Definer{base}, relations{base, forms} {}

  /// Runs the steps of a definition (define/definition.hpp) in one transaction.
  std::string run(const Definition& definition, bool alone);

  RelationDefiner relations;
  PartitionDefiner partitions{*this, relations};
  PolicyDefiner policies{*this};
  TypeDefiner types{*this};
  CollationDefiner collations{*this};
  DomainDefiner domains{*this};
  ObjectDefiner objects{*this};
  RoutineDefiner routines{*this};
  AlterDefiner tables{*this, relations, routines, types};
  SchemaDefiner namespaces{*this, partitions};
  ClusterDefiner cluster{*this};

 private:
  std::string run_steps(const Definition& definition);
};

}  // namespace ddb::pg
