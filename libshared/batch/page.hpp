// Chunks as bytes, for the network and for spill files.
#pragma once

#include "base/result.hpp"
#include "batch/vector.hpp"

namespace ddb::batch {

/// A constant column takes a few bytes whatever its size, so these limits bound what a small page can make its reader allocate.
constexpr uint32_t page_rows_max = 1 << 16;
constexpr uint32_t page_columns_max = 2048;
constexpr size_t page_cells_max = size_t{chunk_rows} * page_columns_max;

/// The chunk must be within the limits above. Unused dictionary entries are left out.
Bytes encode_page(const Chunk& chunk);
/// Safe for any bytes, and borrows none. bad_data: they are no page.
Result<Chunk> decode_page(BytesView page);

}  // namespace ddb::batch
