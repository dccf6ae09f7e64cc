// One step of a merge: the next span of keys moves from its layers into the oldest of them (LS3).
#pragma once

#include <optional>

#include "runs/draft.hpp"

namespace ddb::runs {

/// Advances merge number `which` of the draft, and removes it at its end. Returns the run that has to be stored together with the
/// draft, if there is one. Errors: as Reader's.
Result<std::optional<BuiltRun>> step_merge(Draft& draft, size_t which, Reader& reader, const Sizes& sizes);

}  // namespace ddb::runs
