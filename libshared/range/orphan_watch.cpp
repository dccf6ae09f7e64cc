#include "range/orphan_watch.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "range/transaction_record.hpp"

namespace ddb::range {

void OrphanWatch::watch_freeze() {
  const auto& frozen = record_.frozen;
  if (!frozen || !frozen_since_) frozen_since_ = frozen ? std::optional{host_.now()} : std::nullopt;
  if (!frozen || host_.now() - *frozen_since_ < patience_ || !DDB_KEEPS("M3.alone")) return;
  const proto::RangeDescriptor& range = host_.descriptor();
  host_.orphaned({{{}, Timestamp{range.id.value}}, frozen->by.left_key, {range.span.start}});
  frozen_since_ = host_.now();
}

void OrphanWatch::watch_transactions() {
  if (DDB_KEEPS("V4")) sweep();
  std::erase_if(renewed_, [&](const auto& last) { return host_.now() - last.second > patience_; });
}

/// V4. Needs no lease: what it finds is only asked about.
void OrphanWatch::sweep() {
  if (!record_.may_have_locks() && record_.records == 0) return;
  // What a piece has found before a miss is true, and the sweeper repeats that piece.
  (void)sweeper_disk_.attempt(host_.state(), env::Priority::background, [&] {
    for (auto& locked : sweeper_.next(host_.state(), host_.descriptor().span, record_.tentatives, host_.now()))
      host_.orphaned(std::move(locked));
  });
}

void OrphanWatch::end_term() {
  sweeper_.reset();
  renewed_.clear();
}

void OrphanWatch::note_prepared(const PrepareCommand& prepare) {
  if (prepare.record == proto::RecordKind::pending) renewed_[transaction_key(prepare.anchor, prepare.attempt.id)] = host_.now();
}

void OrphanWatch::note_renewal(const proto::PrepareRequest& prepare) {
  postponed_.note(prepare.attempt, prepare.min_commit_ts);
  if (prepare.record == proto::RecordKind::none || !DDB_KEEPS("V4.renew")) return;
  renewed_[transaction_key(prepare.anchor, prepare.attempt.id)] = host_.now();
  sweeper_.renewed(prepare.attempt, host_.now());
}

bool OrphanWatch::is_abandoned(const proto::RecoverRequest& request, Instant term_began) const {
  const auto renewed = renewed_.find(transaction_key(request.anchor, request.attempt.id));
  const Instant since = renewed == renewed_.end() ? term_began : std::max(renewed->second, term_began);
  return host_.now() - since >= patience_;
}

}  // namespace ddb::range
