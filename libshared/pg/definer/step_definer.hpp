// Runs the steps of a definition (define/definition.hpp) in one transaction.
#pragma once

#include "pg/definer/partition_definer.hpp"
#include "pg/definer/policy_definer.hpp"
#include "pg/definer/type_definer.hpp"

namespace ddb::pg {

class StepDefiner : public Definer {
 public:
  StepDefiner(const Definer& base, PartitionDefiner& partitions, PolicyDefiner& policies, TypeDefiner& types)
      : Definer{base}, partitions_{partitions}, policies_{policies}, types_{types} {}

  Tag run(const Definition& definition, bool alone);

 private:
  Tag run_steps(const Definition& definition);

  PartitionDefiner& partitions_;
  PolicyDefiner& policies_;
  TypeDefiner& types_;
};

}  // namespace ddb::pg
