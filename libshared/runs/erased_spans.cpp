#include "runs/erased_spans.hpp"

#include <algorithm>

#include "env/span.hpp"

namespace ddb::runs {

namespace {

class MaskedSource final : public Source {
 public:
  MaskedSource(std::unique_ptr<Source> inner, const ErasedSpans& erased) : inner_{std::move(inner)}, erased_{erased} {}

  void seek(BytesView key) override {
    inner_->seek(key);
    pass_erased(true);
  }
  void seek_newer(BytesView key, uint64_t timestamp) override {
    inner_->seek_newer(key, timestamp);
    pass_erased(true);
  }
  void seek_before(BytesView key) override {
    inner_->seek_before(key);
    pass_erased(false);
  }
  void next() override {
    inner_->next();
    pass_erased(true);
  }
  void prev() override {
    inner_->prev();
    pass_erased(false);
  }
  bool may_hold(const Probe& probe) override {
    const bool may = inner_->may_hold(probe);
    if (const auto error = inner_->take_error()) fail_with(*error);
    return may;
  }
  void expect_scan() override { inner_->expect_scan(); }

 private:
  void pass_erased(bool is_forward) {
    while (const env::KeySpan* const span = inner_->valid() ? erased_.find(inner_->entry().key) : nullptr) {
      if ((is_forward ? span->end : span->start).empty()) return stand_at({});
      if (is_forward) inner_->seek(span->end);
      else inner_->seek_before(span->start);
    }
    if (const auto error = inner_->take_error()) fail_with(*error);
    else stand_at(inner_->entry());
  }

  const std::unique_ptr<Source> inner_;
  const ErasedSpans& erased_;
};

bool lies_apart_below(const env::KeySpan& low, const env::KeySpan& high) { return !low.end.empty() && low.end < high.start; }

}  // namespace

void ErasedSpans::add(env::KeySpan span) {
  const auto touched = std::ranges::equal_range(spans_, span, lies_apart_below);
  if (!touched.empty()) {
    span.start = std::min(span.start, touched.front().start);
    span.end = span.end.empty() || touched.back().end.empty() ? Bytes{} : std::max(span.end, touched.back().end);
  }
  const auto place = spans_.erase(touched.begin(), touched.end());
  spans_.insert(place, std::move(span));
}

const env::KeySpan* ErasedSpans::find(BytesView key) const {
  const auto above = std::ranges::partition_point(spans_, [&](const env::KeySpan& span) { return span.start <= key; });
  return above != spans_.begin() && env::bounds(above[-1]).contains(key) ? &above[-1] : nullptr;
}

std::unique_ptr<Source> ErasedSpans::hide_in(std::unique_ptr<Source> older) const {
  return std::make_unique<MaskedSource>(std::move(older), *this);
}

}  // namespace ddb::runs
