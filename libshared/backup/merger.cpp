#include "backup/merger.hpp"

#include "base/assert.hpp"

namespace ddb::backup {

void Merger::add(const Part& part) {
  constexpr uint64_t small_bytes_max = 16 << 20;
  if (!small_.empty() && part.from != small_.back().to) clear();
  if (part.kind == Kind::follow && part.bytes <= small_bytes_max) {
    small_.push_back(part);
    if (small_.size() < files_max || is_merging_) return;
  }
  if (small_.size() < 2 || is_merging_.exchange(true)) return clear();
  (void)aside_.start([this, parts = std::exchange(small_, {})] {
    (void)merge(parts);
    is_merging_ = false;
    return Result<void>{};
  });
  if (!storage_.is_remote()) (void)aside_.wait();
}

Result<void> Merger::merge(const Parts& parts) {
  // The whole takes the name of the time that its parts cover, and then they are removed.
  DDB_ASSERT(parts.size() >= 2);
  for (size_t i = 1; i < parts.size(); ++i) DDB_ASSERT(parts[i].from == parts[i - 1].to);
  const auto whole = storage_.create({Kind::follow, parts.front().from, parts.back().to, 0, parts.back().timeline}, Kind::incr);
  if (!whole) return std::unexpected(whole.error());
  for (const Part& part : parts) {
    const auto source = storage_.open(part, 0, false);
    const auto bytes = source ? (*source)(part.bytes) : std::unexpected(source.error());
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->size() < part.bytes) return fail(Code::bad_data, storage_.path_of(part) + " is cut off");
    if (auto written = (*whole)->write(*bytes); !written) return written;
  }
  auto done = (*whole)->publish();
  for (auto part = parts.begin(); done && part != parts.end(); ++part) done = storage_.remove(*part);
  return done;
}

}  // namespace ddb::backup
