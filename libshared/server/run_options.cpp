#include "server/run_options.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "lmdb/page_format.hpp"

namespace ddb::server {

namespace {

constexpr long usual_piece_pages = 64;

/// Zero: runs are not forced.
long forced_piece_pages() {
  const char* const said = std::getenv("DDB_TEST_RUNS");
  return said == nullptr ? 0 : std::clamp(std::strtol(said, nullptr, 10), 0L, usual_piece_pages);
}

}  // namespace

bool has_small_runs() { return forced_piece_pages() % usual_piece_pages != 0; }

lmdb::RunOptions run_options(size_t memory_bytes) {
  constexpr uint64_t small_state_bytes = 64 << 20;  // a flush may as well rewrite all of it
  lmdb::RunOptions options{.from_bytes = forced_piece_pages() > 0 ? 0 : memory_bytes,
                           .scattered_from_bytes = small_state_bytes,
                           .cache_bytes = memory_bytes / 8};
  if (!has_small_runs()) return options;
  const auto piece = static_cast<uint32_t>(forced_piece_pages() * ::sysconf(_SC_PAGESIZE) - lmdb::page_header_bytes);
  options.sizes = {.block = std::min(piece / 2, options.sizes.block), .piece = piece};
  options.cache_bytes = options.sizes.run;  // so that blocks are evicted while they are in use
  return options;
}

}  // namespace ddb::server
