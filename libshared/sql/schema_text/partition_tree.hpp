// The partitions of a schema, and how they are nested. All names are stored ones, and a relation is a root or a partition.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/partition_bound.hpp"
#include "sql/schema_text/partition_text.hpp"

namespace ddb::sql {

/// A copy of what its view stores.
struct Partition : PartitionDescriptor {
  uint64_t id = 0;
  std::string name = {};

  /// Both return nullopt for what is no partition.
  static std::optional<Partition> of(const View& view);
  static std::optional<Partition> find(const Schema& schema, std::string_view name);

  PartitionBound values() const { return PartitionBound::decode(bound); }
  bool is_default() const { return bound == "DEFAULT"; }
  std::string create_text() const { return encode(name); }
  /// Returns the position that each of its columns has in the root.
  std::vector<size_t> positions_in(const Table& table) const;
};

/// Returns the partitions below a relation at any depth: by depth, and then in order of creation.
std::vector<Partition> partitions_of(const Schema& schema, std::string_view relation);
/// Returns those directly below it.
std::vector<Partition> children_of(const Schema& schema, std::string_view relation);
/// Returns the partitions above this one, its parent first.
std::vector<Partition> ancestors_of(const Schema& schema, const Partition& partition);
/// Returns the name of the relation directly above it.
std::string parent_of(const Schema& schema, const Partition& partition);
/// Returns the root of a partition, and any other name as it is.
std::string root_of(const Schema& schema, std::string_view relation);
/// Returns the triggers that were created on a relation, in order of creation.
std::vector<const Trigger*> triggers_on(const Schema& schema, std::string_view relation);
/// Returns the columns that the keys of a root and of its partitions read.
std::vector<std::string> partition_key_columns(const Table& root);
/// Returns SQL over a row of the relation that gives the id of its innermost partition, or NULL.
std::string partition_id_sql(const Schema& schema, std::string_view relation);

}  // namespace ddb::sql
