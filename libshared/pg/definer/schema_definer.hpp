// CREATE and DROP of schemas and extensions.
#pragma once

#include <string>

#include "pg/definer/partition_definer.hpp"

namespace ddb::pg {

class SchemaDefiner : public Definer {
 public:
  SchemaDefiner(const Definer& base, PartitionDefiner& partitions) : Definer{base}, partitions_{partitions} {}

  std::string create_schema(const SchemaCommand& command, bool alone);
  std::string drop_schemas(const SchemaCommand& command, bool alone);
  std::string create_extension(const std::string& name, bool alone);
  std::string drop_extensions(const ExtensionCommand& command, bool alone);

 private:
  void create_elements(const SchemaCommand& command);

  PartitionDefiner& partitions_;
};

}  // namespace ddb::pg
