// Translates what the row path asks of a scan into a program.
#pragma once

#include <optional>

#include "batch/program.hpp"
#include "codec/selection.hpp"

namespace ddb::batch {

/// Returns a program over Selection::columns whose last step is the condition; it is empty if there is none. No step can decline,
/// or has more than two operands. nullopt: some part of the selection is invalid.
std::optional<Program> program_of(const codec::Selection& selection);

}  // namespace ddb::batch
