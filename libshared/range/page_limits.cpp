#include "range/page_limits.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <variant>

namespace ddb::range {

namespace {

constexpr Duration cold_lasts = std::chrono::seconds{5};  // after a scan has missed
constexpr uint64_t cold_page_bytes = 1 << 20;             // of rows that a cold scan looks at for one page, about
constexpr uint64_t assumed_row_bytes = 1 << 10;
constexpr uint64_t cold_page_keys_max = 8'192;
constexpr uint64_t cold_batch_keys_max = 1'024;  // each may cost a read

}  // namespace

void PageLimits::note_miss(const proto::RangeRequestBody& body, Instant now) {
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  if (read != nullptr && (read->scan || !read->spans.empty())) cold_until_ = now + cold_lasts;
}

ReadLimits PageLimits::of(const proto::ReadRequest& read, ReadLimits limits, const replica::DataRecord& record,
                          Instant now) const {
  if (now >= cold_until_) return limits;
  // An uneven split leaves counts that are too low, and removals then take them down to nothing.
  const bool are_counts_possible = record.versions > 0 && record.versions >= record.rows;
  const uint64_t row_bytes = are_counts_possible ? record.bytes / record.versions + 1 : assumed_row_bytes;
  const uint64_t keys =
      std::clamp<uint64_t>(cold_page_bytes / row_bytes, 1, read.scan ? cold_page_keys_max : cold_batch_keys_max);
  limits.versions_max = std::min(limits.versions_max, static_cast<uint32_t>(keys));
  return limits;
}

}  // namespace ddb::range
