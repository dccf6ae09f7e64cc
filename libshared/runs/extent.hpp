// Measures the beginning of a span from the indexes of runs, without reading a block.
#pragma once

#include "runs/reader.hpp"

namespace ddb::runs {

/// The first part of `span` in which no layer has much more than `bytes_max` of keys and values. nullopt: the tree has a part of the
/// span. Errors: as Reader's.
Result<std::optional<env::Extent>> first_extent(Reader& reader, const Manifest& manifest, env::KeySpan span, uint64_t bytes_max);

}  // namespace ddb::runs
