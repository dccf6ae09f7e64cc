// Reads a Definition from the statements on partitions and policies. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>

#include "pg/define/command.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// `plain`: the table without its partitioning.
Definition partitioned_table(const Text& text, const Node& root, CreateCommand plain);
Definition partition_of(const Text& text, const Node& root);
/// Of a PartitionBoundSpec. Its texts are expressions.
PartitionBound written_bound(const Node& bound, const Text& text);
/// One change of ALTER TABLE, INDEX or TYPE; nullopt: it is about neither partitions, row-level security nor attributes.
std::optional<Definition::Step> own_step(const Text& text, const Node& root, const Node& change);
/// CREATE, ALTER or DROP POLICY.
Definition policy_definition(const Text& text, const Node& root);

}  // namespace ddb::pg::define
