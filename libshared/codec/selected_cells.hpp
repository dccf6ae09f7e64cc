// The cells on which the answer to a Selection depends (CV3).
#pragma once

#include <vector>

#include "codec/selection.hpp"

namespace ddb::codec {

env::Cells cells_of_columns(const std::vector<SelectColumn>& columns);
/// Returns all cells if `select` is no encoded Selection.
env::Cells cells_of_selection(BytesView select);

}  // namespace ddb::codec
