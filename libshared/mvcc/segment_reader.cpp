#include "mvcc/segment_reader.hpp"

#include <algorithm>
#include <utility>

#include "base/append.hpp"
#include "base/rule.hpp"
#include "batch/evaluator.hpp"
#include "codec/group_key.hpp"
#include "mvcc/key.hpp"

namespace ddb::mvcc {

namespace {

constexpr size_t bytes_per_work = 512;

Timestamp commit_time(const Tentative& entry) { return entry.state == Tentative::State::committed ? entry.ts : Segment::dirty; }

[[gnu::noinline]] std::unexpected<Error> damaged_stored_key(BytesView key) {
  return fail(Code::bad_data, "stored key " + to_hex(key) + " is damaged");
}

}  // namespace

SegmentReader::SegmentReader(env::State& state, const Tentatives& tentatives, Timestamp read_ts)
    : state_{state}, tentatives_{tentatives}, read_ts_{std::min(read_ts, Segment::dirty.prev())} {
  for (const Tentative& entry : tentatives.all()) tentatives_visible_ = std::max(tentatives_visible_, commit_time(entry));
}

Result<Segment> SegmentReader::read(env::KeySpan span, std::vector<batch::ColumnSource> sources, uint32_t work_max) {
  use_decoder(sources);
  const auto keys = std::make_shared<KeyList>();
  Segment segment{.span = std::move(span), .keys = keys, .sources = std::move(sources)};
  cursor_ = state_.cursor(env::Table::data, segment.span.end);
  if (auto done = read_keys(segment, *keys, work_max); !done) return std::unexpected(std::move(done.error()));
  keys->shrink_to_fit();
  segment.chunk = decoder_->finish();
  return segment;
}

[[gnu::flatten]] Result<void> SegmentReader::read_keys(Segment& segment, KeyList& live, uint32_t work_max) {
  const uint64_t member = segment.span.member;
  for (moved(cursor_->seek(segment.span.start)); !stored_.empty();) {
    const auto found = split_version_key(stored_);
    if (!found) return damaged_stored_key(stored_);
    if (segment.work >= work_max) {
      segment.span.end = found->encoded;
      break;
    }
    if (key_.size() != found->encoded.size()) key_.resize(found->encoded.size());
    copy_to(key_.data(), found->encoded);  // faster than an assignment
    if ((member != 0 || decoder_->reads_keys()) && !decode_key_into(user_key_, key_)) return damaged_stored_key(key_);
    ++segment.work;
    if (member != 0 && !codec::is_of_member(user_key_, member)) {
      skip_to(encode_key(codec::skip_up_to_member(user_key_, member)));
      continue;
    }
    const auto since = read_key(live, segment.work);
    if (!since) return std::unexpected(since.error());
    if (*since == Segment::dirty) segment.changes.push_back({key_, *since});
    else segment.since = std::max(segment.since, *since);
    if (!is_at_key()) continue;
    skip_to(version_key(key_, Timestamp{}));
    if (is_at_key()) return damaged_stored_key(stored_);  // no version has the timestamp zero
  }
  return {};
}

bool SegmentReader::is_stale(const Segment::Change& change) const {
  return DDB_KEEPS("CC2.key") ? change.since > read_ts_ : change.since == Segment::dirty;
}

Result<bool> SegmentReader::patch(Segment& segment, uint32_t work_max) {
  use_decoder(segment.sources);
  cursor_ = state_.cursor(env::Table::data, segment.span.end);
  KeyList changed;
  KeyList live;
  for (Segment::Change& change : segment.changes) {
    if (!is_stale(change)) continue;
    if (++segment.work > work_max) return false;
    key_ = change.key;
    if (!decode_key_into(user_key_, key_)) return damaged_stored_key(key_);
    changed.add(key_);
    const bool has_versions = cursor_->seek_version(version_key(key_, Segment::dirty));
    moved(has_versions);
    const auto since = has_versions ? read_key(live, segment.work) : Timestamp{};
    if (!since) return std::unexpected(since.error());
    change.since = *since;
  }
  segment.replace_rows(changed, live, decoder_->finish());
  return true;
}

/// A decoder keeps its buffers from segment to segment, unless one was left unfinished.
void SegmentReader::use_decoder(const std::vector<batch::ColumnSource>& sources) {
  if (decoder_ && decoder_->size() == 0 && sources == sources_) return;
  sources_ = sources;
  decoder_.emplace(sources);
}

/// From the key's newest version: adds its row (R4), if it has one, and passes that version. Returns Segment::Change::since.
Result<Timestamp> SegmentReader::read_key(KeyList& live, uint32_t& work) {
  BytesView value = cursor_->value();
  Timestamp since = visible_from(value);
  for (Timestamp from = since; from > read_ts_;) {
    since = DDB_KEEPS("CC3") ? Segment::dirty : Timestamp{};
    skip_to(version_key(key_, read_ts_));
    if (!is_at_key()) return since;
    value = cursor_->value();
    from = visible_from(value);
  }
  const auto version = decode_version(stored_, value);
  if (!version) return std::unexpected(version.error());
  work += static_cast<uint32_t>((stored_.size() + value.size()) / bytes_per_work);
  if (!version->tombstone) {
    if (!decoder_->add(user_key_, version->row)) return batch::decline("a row cannot be decoded");
    live.add(key_);
  }
  moved(cursor_->next());
  return since;
}

/// T3: the timestamp from which the cursor's version is visible. It may be too high, but not so that it exceeds read_ts.
Timestamp SegmentReader::visible_from(BytesView value) const {
  const Timestamp stored = split_version_key(stored_)->ts;
  if (!tentatives_visible_ || !is_tentative(value)) return stored;
  if (tentatives_visible_ <= read_ts_) return DDB_KEEPS("CC3.commit") ? std::max(stored, tentatives_visible_) : stored;
  const Tentative* const entry = tentatives_.of_row(stored_, value);
  return entry != nullptr && DDB_KEEPS("CC3.tentative") ? commit_time(*entry) : stored;
}

/// Neighbours mostly differ in their last byte before the end mark.
bool SegmentReader::is_at_key() const {
  const size_t last = key_.size() < 3 ? 0 : key_.size() - 3;
  return stored_.size() == key_.size() + timestamp_bytes && stored_[last] == key_[last] && stored_.starts_with(key_);
}

/// Takes at least one step. A few steps cost less than a seek.
void SegmentReader::skip_to(BytesView stored_key) {
  for (int step = 0; step < 4; ++step) {
    moved(cursor_->next());
    if (stored_.empty() || stored_ >= stored_key) return;
  }
  moved(cursor_->seek(stored_key));
}

}  // namespace ddb::mvcc
