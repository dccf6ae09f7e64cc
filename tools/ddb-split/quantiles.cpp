#include "quantiles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "codec/tenant_prefix.hpp"
#include "env/separator.hpp"

namespace ddb::split {

namespace {

/// Every stride-th of those seen, as a range may begin there. A bounded number of them: the stride doubles whenever there are twice as many.
class Sample {
 public:
  explicit Sample(uint64_t keys_min) : keys_min_{keys_min} {}

  void add(const Bytes& key) {
    const Bytes before = std::exchange(last_, key);
    if (seen_++ % stride_ != 0) return;
    const BytesView tenant = codec::tenant_prefix(key);
    keys_.emplace_back(tenant.empty() ? env::cut_between(before, key) : tenant);
    if (keys_.size() < 2 * keys_min_) return;
    for (size_t i = 0; i < keys_min_; ++i) keys_[i] = std::move(keys_[2 * i]);
    keys_.resize(keys_min_);
    stride_ *= 2;
  }

  /// Error: some keys begin alike for longer than a range's first key can be.
  Result<std::vector<Bytes>> quantiles(uint64_t pieces) const {
    std::vector<Bytes> out;
    for (uint64_t i = 1; i < pieces; ++i) {
      const size_t at = nearest(static_cast<size_t>(seen_ * i / pieces / stride_));
      if (at > 0 && at < keys_.size() && (out.empty() || out.back() < keys_[at])) out.push_back(keys_[at]);
    }
    if (out.empty() && std::ranges::any_of(keys_, is_too_long)) {
      return fail(Code::too_long, fmt::format("the table's keys begin alike for {} bytes or more: no shorter key cuts between them", env::long_bound_bytes_max),
                  "a range begins at a key of up to so many bytes");
    }
    return out;
  }

 private:
  static bool is_too_long(const Bytes& key) { return key.size() > env::long_bound_bytes_max; }

  /// Where a range may begin; the number of keys: nowhere.
  size_t nearest(size_t at) const {
    for (size_t off = 0; off < keys_.size(); ++off) {
      if (at + off < keys_.size() && !is_too_long(keys_[at + off])) return at + off;
      if (off < at && at - off < keys_.size() && !is_too_long(keys_[at - off])) return at - off;
    }
    return keys_.size();
  }

  const uint64_t keys_min_;
  std::vector<Bytes> keys_;
  Bytes last_;
  uint64_t seen_ = 0;
  uint64_t stride_ = 1;
};

constexpr uint64_t keys_per_piece = 16;  // a piece is off by one in that many at most

}  // namespace

Result<std::vector<Bytes>> quantiles(Session& session, env::KeySpan span, uint64_t pieces) {
  Sample sample{keys_per_piece * pieces};
  client::KvClient kv{session.cluster, session.scheduler};
  auto txn = kv.begin({});
  if (!txn) return std::unexpected(txn.error());
  for (std::optional<env::KeySpan> left = std::move(span); left;) {
    auto page = (*txn)->scan({.span = *left});
    if (!page) return std::unexpected(page.error());
    for (const auto& row : page->rows) sample.add(row.key);
    left = std::move(page->rest);
  }
  return sample.quantiles(pieces);
}

}  // namespace ddb::split
