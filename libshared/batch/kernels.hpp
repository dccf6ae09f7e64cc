// Loops over whole vectors, for frequent operations on frequent encodings.
#pragma once

#include <optional>
#include <span>

#include "batch/operation.hpp"
#include "batch/vector.hpp"

namespace ddb::batch {

/// Returns what Operation::apply() would for each row (BT4). The operands are at least one, and of the same size.
/// nullopt: there is no kernel for them, or it cannot rule out an overflow. The caller then goes row by row.
std::optional<Vector> run_kernel(Operation& operation, std::span<const Vector> operands);

}  // namespace ddb::batch
