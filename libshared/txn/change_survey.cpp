#include "txn/change_survey.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::txn {

namespace {

/// What `holes` leave of `spans`. Both are ascending and disjoint.
std::vector<env::KeySpan> cut_holes(std::vector<env::KeySpan> spans, const std::vector<const env::KeySpan*>& holes) {
  std::vector<env::KeySpan> left;
  auto next = holes.begin();
  for (env::KeySpan& span : spans) {
    bool has_rest = true;
    for (; next != holes.end() && (span.end.empty() || (*next)->start < span.end); ++next) {
      const env::KeySpan& hole = **next;
      if (span.start < hole.start) left.push_back({span.start, hole.start});
      has_rest = !hole.end.empty() && (span.end.empty() || hole.end < span.end);
      if (!has_rest) break;  // the hole may reach into the next span
      if (span.start < hole.end) span.start = hole.end;
    }
    if (has_rest) left.push_back(std::move(span));
  }
  return left;
}

}  // namespace

void ChangeSurvey::begin(const env::KeySpan& span, Timestamp since, Timestamp until) {
  question_ = {{span.start, span.end}, since, until};
  to_read_ = undecided_ = {question_.span};
  for (auto& [node, store] : stores_) store.has_told_all = false;
}

proto::ChangedRangesRequest ChangeSurvey::request(NodeId node) const {
  proto::ChangedRangesRequest request = question_;
  if (const auto store = stores_.find(node); store != stores_.end()) request.spans_hash = store->second.spans_hash;
  return request;
}

void ChangeSurvey::take(NodeId node, proto::ChangedRangesReply reply) {
  using enum proto::RangeChange;
  Store& store = stores_[node];
  if (reply.spans) store = {reply.spans_hash, *std::move(reply.spans)};
  if (reply.spans_hash != store.spans_hash && DDB_KEEPS("J40.spans")) return;
  if ((reply.since != question_.since || reply.until != question_.until) && DDB_KEEPS("J40")) return;
  store.has_told_all = std::ranges::none_of(reply.runs, [](const auto& run) { return run.change == behind; });
  if (to_read_.empty()) return;
  std::vector<const env::KeySpan*> passed, decided;
  auto span = store.spans.begin();
  for (const auto& [change, count] : reply.runs) {
    for (uint32_t i = 0; i < count && span != store.spans.end(); ++i, ++span) {
      if (change == unchanged) passed.push_back(&*span);
      if (change == unchanged || change == changed) decided.push_back(&*span);
    }
  }
  to_read_ = cut_holes(std::move(to_read_), passed);
  undecided_ = cut_holes(std::move(undecided_), decided);
}

bool ChangeSurvey::may_learn_from(NodeId node) const {
  const auto store = stores_.find(node);
  return store == stores_.end() || !store->second.has_told_all;
}

}  // namespace ddb::txn
