// The spans that a memtable erases from everything older (LS12).
#pragma once

#include <memory>
#include <vector>

#include "env/kv.hpp"
#include "runs/source.hpp"

namespace ddb::runs {

class ErasedSpans {
 public:
  /// Joins the span with those that it touches. It is not empty, and has no member.
  void add(env::KeySpan span);
  /// The span that has `key`, or null. Valid until the next add().
  const env::KeySpan* find(BytesView key) const;
  /// In key order; no two touch.
  const std::vector<env::KeySpan>& all() const { return spans_; }
  bool empty() const { return spans_.empty(); }

  /// Returns `older` without its entries in these spans, which must outlive it unchanged.
  std::unique_ptr<Source> hide_in(std::unique_ptr<Source> older) const;

 private:
  std::vector<env::KeySpan> spans_;
};

}  // namespace ddb::runs
