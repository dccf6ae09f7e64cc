#include "codec/group_scans.hpp"

#include <algorithm>
#include <iterator>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "codec/selection.hpp"
#include "env/span.hpp"

namespace ddb::codec {

namespace {

bool needs_buckets(const env::KeySpan& span) {
  const auto member = member_of(span);
  return member && member->hash != 0 && !env::is_point(span);
}

/// The keys of totals are encoded rows, whose second byte is never the mark of a group.
void make_rows_logical(std::vector<env::KeyValue>& rows) {
  for (env::KeyValue& row : rows) row.key = logical_key(row.key);
}

/// What a stored rest leaves of the logical span. Nullopt: none of its keys.
std::optional<env::KeySpan> logical_rest(env::KeySpan span, bool reverse, const std::optional<env::KeySpan>& stored) {
  const auto member = stored ? member_of(span) : std::nullopt;
  if (!member) return stored;
  if (reverse) span.end = std::min(span.end, logical_bound(stored->end, *member));
  else span.start = std::max(span.start, logical_bound(stored->start, *member));
  return env::is_empty(span) ? std::nullopt : std::optional{std::move(span)};
}

/// GR12: one page of a spread member, merged from its buckets. It ends at a logical key up to which all buckets were read.
class BucketMerge {
 public:
  BucketMerge(env::KvTxn& txn, const env::ScanRequest& request) : txn_{txn}, request_{request}, share_{request} {
    const auto selection = request.select.empty() ? Result<Selection>{} : decode<Selection>(request.select);
    can_batch_ = selection.has_value();  // scans for changes and with programs have no selection
    has_rows_ = selection && selection->totals.empty();
    share_.ahead = 0;
    // A little more than the mean, because the bucket that fills its share first ends the page.
    if (has_rows_ && selection->first == 0) share_.rows_max = std::min(request.rows_max, request.rows_max / spread_buckets + 8);
    share_.bytes_max = std::max(request.bytes_max / spread_buckets, 1U);
  }

  Result<env::ScanPage> run() && {
    for (page_.rest = request_.span; page_.rows.empty() && page_.rest;) {
      const env::KeySpan span = *std::exchange(page_.rest, std::nullopt);
      if (auto read = has_rows_ ? read_rows(span) : read_summaries(span); !read) return std::unexpected(std::move(read.error()));
    }
    const env::KeySpan read = env::covered(request_.span, request_.reverse, page_.rest);
    if (!env::is_empty(read)) GroupScans{txn_}.note_read(read);
    return std::move(page_);
  }

 private:
  using Rests = std::vector<std::optional<env::KeySpan>>;  // stored, by bucket

  Result<std::optional<env::KeySpan>> scan_bucket(env::KeySpan stored) {
    share_.span = std::move(stored);
    auto page = txn_.scan(share_);
    if (!page) return std::unexpected(std::move(page.error()));
    std::ranges::move(page->rows, std::back_inserter(page_.rows));
    return std::move(page->rest);
  }

  /// A page of each bucket from `first` on, at once where that is possible.
  Result<Rests> read_buckets(const env::KeySpan& span, int first) {
    env::BatchRequest batch{{}, share_.reverse, share_.rows_max, request_.bytes_max, share_.select};
    for (int bucket = first; bucket < spread_buckets; ++bucket) batch.spans.push_back(stored_bucket(span, bucket));
    auto pages = can_batch_ && !env::is_point(span) ? txn_.read_batch(batch)
                                                    : env::BatchPage{std::vector<env::SpanResult>(batch.spans.size())};
    if (!pages) return std::unexpected(std::move(pages.error()));
    std::ranges::move(pages->rows, std::back_inserter(page_.rows));
    Rests rests;
    for (size_t i = 0; i < batch.spans.size(); ++i) {
      auto rest = pages->spans[i].is_read ? std::move(pages->spans[i].rest) : scan_bucket(batch.spans[i]);
      if (!rest) return std::unexpected(std::move(rest.error()));
      rests.push_back(*std::move(rest));
    }
    return rests;
  }

  /// Rows beyond the end of the page are dropped, and read again for the next one.
  Result<void> read_rows(const env::KeySpan& span) {
    const auto rests = read_buckets(span, 0);
    if (!rests) return std::unexpected(rests.error());
    for (const auto& stored : *rests) {
      auto rest = logical_rest(span, request_.reverse, stored);
      if (rest && (!page_.rest || env::contains(*rest, *page_.rest))) page_.rest = std::move(rest);
    }
    std::vector<env::KeyValue>& rows = page_.rows;
    make_rows_logical(rows);
    if (page_.rest) std::erase_if(rows, [&](const env::KeyValue& row) { return codec::contains(*page_.rest, row.key); });
    std::ranges::sort(rows, {}, &env::KeyValue::key);
    if (request_.reverse) std::ranges::reverse(rows);
    if (rows.size() <= request_.rows_max) return {};
    const Bytes& next = rows[request_.rows_max].key;
    page_.rest = request_.reverse ? env::KeySpan{span.start, next + '\0'} : env::KeySpan{next, span.end};
    rows.resize(request_.rows_max);
    return {};
  }

  /// Totals, changes and columns cannot be cut afterwards. So the first bucket decides where the page ends, and the others are read up to there.
  Result<void> read_summaries(const env::KeySpan& span) {
    const auto first = scan_bucket(stored_bucket(span, 0));
    if (!first) return std::unexpected(first.error());
    page_.rest = logical_rest(span, request_.reverse, *first);
    if (!page_.rows.empty() && page_.rows.back().value.empty())
      return {};  // a program has declined, so nothing bounds the others
    const auto rests = read_buckets(env::covered(span, request_.reverse, page_.rest), 1);
    if (!rests) return std::unexpected(rests.error());
    for (const auto& stored : *rests) {
      Result<std::optional<env::KeySpan>> rest = stored;
      while (rest && *rest) rest = scan_bucket(**rest);
      if (!rest) return std::unexpected(std::move(rest.error()));
    }
    make_rows_logical(page_.rows);
    return {};
  }

  env::KvTxn& txn_;
  const env::ScanRequest& request_;
  env::ScanRequest share_;  // for one bucket
  bool can_batch_ = false;
  bool has_rows_ = false;
  env::ScanPage page_;
};

}  // namespace

env::KeySpan GroupScans::resume(const env::KeySpan& span) {
  const auto known = std::ranges::find_if(rests_, [&](const auto& rest) { return rest.first == span; });
  if (known == rests_.end()) return stored_span(span);
  env::KeySpan stored = std::move(known->second);
  rests_.erase(known);
  return stored;
}

Result<env::ScanPage> GroupScans::scan(const env::ScanRequest& request) {
  if (env::is_empty(request.span)) return env::ScanPage{};
  if (needs_buckets(request.span)) return BucketMerge{txn_, request}.run();
  env::ScanRequest stored = request;
  stored.span = resume(request.span);
  auto page = txn_.scan(stored);
  if (!page) return page;
  make_rows_logical(page->rows);
  auto rest = std::exchange(page->rest, logical_rest(request.span, request.reverse, page->rest));
  if (!rest) return page;
  rest->member = stored.span.member;
  if (rests_.size() == rests_max) rests_.erase(rests_.begin());
  if (page->rest) rests_.emplace_back(*page->rest, *std::move(rest));
  else txn_.leave(*rest);
  return page;
}

Result<env::BatchPage> GroupScans::read_batch(const env::BatchRequest& request) {
  env::BatchRequest stored = request;
  for (env::KeySpan& span : stored.spans) {
    const bool is_merged = needs_buckets(span);
    span = stored_span(span);
    if (is_merged || is_logical(span.start)) return env::BatchPage{std::vector<env::SpanResult>(request.spans.size())};
  }
  auto page = txn_.read_batch(stored);
  if (!page) return page;
  make_rows_logical(page->rows);
  for (size_t i = 0; i < page->spans.size(); ++i) {
    env::SpanResult& result = page->spans[i];
    result.rest = logical_rest(request.spans[i], request.reverse, result.rest);
    if (result.rest == request.spans[i]) result = {};  // it has only passed keys of other members
  }
  return page;
}

void GroupScans::note_read(const env::KeySpan& span) {
  if (!needs_buckets(span)) return txn_.note_read(env::with_cells(stored_span(span), span.cells));
  for (int bucket = 0; bucket < spread_buckets; ++bucket)
    txn_.note_read(env::with_cells(stored_bucket(span, bucket), span.cells));
}

}  // namespace ddb::codec
