#include "mvcc/reader.hpp"

#include <cstring>

#include "base/below.hpp"
#include "batch/vector.hpp"
#include "codec/group_key.hpp"

namespace ddb::mvcc {

namespace {

constexpr Timestamp end_of_time{UINT64_MAX};

/// Steps before a seek: neighbours are mostly what is looked for, and a step costs a fraction of a seek.
constexpr int steps_before_seek = 4;

/// A scan collects chunks once it has met so many rows, and while its page has room for as many. Fewer do not repay the vectors.
constexpr uint32_t chunked_rows_min = 256;
constexpr size_t chunked_row_bytes_max = 1024;  // a chunk copies its rows

/// Neighbours mostly differ in their last byte before the end mark.
bool is_of(BytesView stored, BytesView encoded) {
  const size_t last = encoded.size() < 3 ? 0 : encoded.size() - 3;
  return stored.size() == encoded.size() + timestamp_bytes && stored[last] == encoded[last] && stored.starts_with(encoded);
}

/// Above the stored keys of all versions: the timestamp zero is given to nobody.
Bytes after_versions(BytesView encoded) { return version_key(encoded, Timestamp{}); }

std::unexpected<Error> damaged_key(BytesView encoded) { return std::unexpected(decode_key(encoded).error()); }

}  // namespace

/// Gathers rows until a bound is reached.
class Reader::PageWriter {
 public:
  PageWriter(const ScanBounds& bounds, batch::Selector* selector, KeySampler* passed, TombstoneRuns* tombstones, Timestamp ts, uint64_t member,
             const env::State& state)
      : state_{state},
        runs_{tombstones, ts},
        ts_{ts},
        member_{member},
        bounds_{bounds},
        selector_{selector},
        passed_{passed},
        gathers_{selector != nullptr && selector->gathers()},
        reads_keys_{member != 0 || selector == nullptr || selector->reads_keys()} {}

  bool ended() const { return seen_ >= bounds_.versions_max || rows() >= bounds_.rows_max || bytes() >= bounds_.bytes_max; }

  /// The scan has come to the next key. False: that is damaged.
  bool meet(BytesView encoded) {
    const bool is_drawn = passed_ != nullptr && passed_->counts();
    if ((reads_keys_ || is_drawn) && !decode_key_into(key_, encoded)) return false;
    ++seen_;
    if (is_drawn) passed_->draw(key_);
    return true;
  }

  /// GR6: the key that was met last is of another member of its group.
  bool is_foreign() const { return member_ != 0 && !codec::is_of_member(key_, member_); }
  /// The encoded key to go on from then.
  Bytes skip_foreign(bool reverse) {
    runs_.end_run();
    return encode_key(reverse ? codec::skip_down_to_member(key_, member_) : codec::skip_up_to_member(key_, member_));
  }

  /// Of the key that was met last.
  Result<void> add(BytesView encoded, const Result<Version>& version) {
    if (!version) return std::unexpected(version.error());
    if (version->tombstone) return {};
    if (selector_ == nullptr) return give(version->row);
    if (seen_ >= next_chunk_ && (room_.rows > 0 || begin_chunk(version->row))) return defer(encoded, version->row);
    const auto wanted = selector_->take(key_, version->row);
    if (!wanted) return std::unexpected(wanted.error());
    if (!*wanted) return {};
    if (!reads_keys_ && !decode_key_into(key_, encoded)) return damaged_key(encoded);
    return give(**wanted);
  }

  /// R9: after each key. `newest`: null if that version is above the scan's timestamp. Returns the run to skip, if any.
  const TombstoneRun* leave(BytesView encoded, const Version* newest) {
    // A miss may hide the live version below a tentative one.
    if (newest == nullptr || !newest->tombstone || state_.misses() > 0) return runs_.end_run(), nullptr;
    return runs_.tombstone(encoded, newest->tentative ? ts_ : newest->ts);  // T3: that may be its C0, below its commit
  }

  /// `last`: the encoded key that was met last.
  Result<Page> take(BytesView last, std::optional<env::KeySpan> rest = {}) {
    if (room_.rows > 0)
      if (auto flushed = flush(); !flushed) return std::unexpected(flushed.error());
    if (seen_ > 0 && passed_ != nullptr && passed_->keeps_keys() && decode_key_into(key_, last)) passed_->reach(key_);
    if (gathers_) page_.rows = selector_->take_gathered();
    page_.rest = std::move(rest);
    page_.examined = seen_;
    runs_.end_run();
    return std::move(page_);
  }

 private:
  size_t rows() const { return gathers_ ? selector_->gathered() : page_.rows.size(); }
  size_t bytes() const { return gathers_ ? selector_->gathered_bytes() : bytes_; }

  /// A chunk takes no more than would fill the page if all its rows passed, so the scan never reads beyond the page's end.
  bool begin_chunk(BytesView row) {
    const Room room{std::min<size_t>(bounds_.rows_max - rows(), batch::chunk_rows),
                    std::min<size_t>(bounds_.bytes_max - bytes(), batch::chunk_rows * chunked_row_bytes_max)};
    const bool pays = room.rows >= chunked_rows_min && row.size() <= std::min(chunked_row_bytes_max, room.bytes / chunked_rows_min);
    // A row that passes is read a second time, for its cells.
    if (pays && page_.rows.size() < seen_ / 4 && selector_->wants_chunks()) room_ = room;
    else next_chunk_ = seen_ + chunked_rows_min;
    return room_.rows > 0;
  }

  Result<void> defer(BytesView encoded, BytesView row) {
    selector_->defer(reads_keys_ ? BytesView{key_} : encoded, row);
    room_.bytes -= std::min(room_.bytes, encoded.size() + row.size());
    return --room_.rows == 0 || room_.bytes == 0 ? flush() : Result<void>{};
  }

  Result<void> flush() {
    room_ = {};
    return selector_->flush([this](BytesView key, BytesView row) -> Result<void> {
      if (reads_keys_) key_ = key;
      else if (!decode_key_into(key_, key)) return damaged_key(key);
      return give(row);
    });
  }

  Result<void> give(const BytesView& row) {
    bytes_ += key_.size() + row.size();
    constexpr size_t few_rows = 256, reserved_max = 8192;  // a page that has a few mostly gets full
    if (page_.rows.size() == few_rows) page_.rows.reserve(std::min<size_t>(bounds_.rows_max, reserved_max));
    env::KeyValue& given = page_.rows.emplace_back();
    given.key.append(key_);
    given.value.append(row);
    return {};
  }

  const env::State& state_;
  TombstoneRuns::Scan runs_;
  const Timestamp ts_;
  const uint64_t member_;
  const ScanBounds& bounds_;
  batch::Selector* const selector_;
  KeySampler* const passed_;
  const bool gathers_;
  const bool reads_keys_;  // else only those of rows that are given out are decoded
  Bytes key_;
  Page page_;
  uint64_t bytes_ = 0;
  uint32_t seen_ = 0;
  uint32_t next_chunk_ = chunked_rows_min;  // of seen_
  struct Room {
    size_t rows = 0;  // zero: there is no chunk
    size_t bytes = 0;
  } room_;
};

env::Cursor& Reader::cursor() {
  if (cursor_ == nullptr) cursor_ = state_.cursor(env::Table::data);
  return *cursor_;
}

Result<std::optional<Version>> Reader::at(BytesView user_key, Timestamp ts) {
  version_key_into(sought_, user_key, ts);
  if (!cursor().seek_version(sought_)) return std::nullopt;
  const auto version = here();
  if (!version) return std::unexpected(version.error());
  return *version;
}

Result<std::optional<Version>> Reader::record(BytesView user_key, const Writer& attempt) {
  const Bytes encoded = encode_key(user_key);
  bool valid = cursor().seek_version(version_key(encoded, end_of_time));
  for (; valid && is_of(cursor_->key(), encoded); valid = cursor_->next()) {
    const auto version = here();
    if (!version) return std::unexpected(version.error());
    if (version->ts < attempt.c0) return std::nullopt;  // C is never below C0
    if (version->record == attempt) return *version;
  }
  return std::nullopt;
}

Result<Page> Reader::scan(const env::KeySpan& span, bool reverse, Timestamp ts, const ScanBounds& bounds,
                          batch::Selector* selector) {
  if (is_empty(span)) return Page{};
  cursor();
  PageWriter page{bounds, selector, passed_, tombstones_, ts, span.member, state_};
  return reverse ? scan_down(span, std::move(page), ts) : scan_up(span, std::move(page), ts);
}

Result<Page> Reader::scan_up(const env::KeySpan& span, PageWriter page, Timestamp ts) {
  const env::KeySpan stored = stored_span(span);
  Bytes encoded;
  for (bool valid = cursor_->seek(stored.start); valid;) {
    const BytesView newest = cursor_->key();
    if (!stored.end.empty() && !is_below(newest, stored.end)) break;
    const auto found = split_version_key(newest);
    if (!found) return damaged_key({});
    if (page.ended()) {
      auto key = decode_key(found->encoded);
      if (!key) return std::unexpected(key.error());
      return page.take(encoded, env::KeySpan{*std::move(key), span.end});
    }

    if (encoded.size() != found->encoded.size()) encoded.resize(found->encoded.size());
    std::memcpy(encoded.data(), found->encoded.data(), encoded.size());  // half the time of an assignment
    if (!page.meet(found->encoded)) return damaged_key(encoded);
    if (page.is_foreign()) {
      valid = skip_to(page.skip_foreign(false));
      continue;
    }
    if (found->ts > ts) {
      page.leave(encoded, nullptr);
      valid = skip_to(version_key(encoded, ts));
      if (!valid || !is_of(cursor_->key(), encoded)) continue;
    }
    const auto version = here();
    if (auto added = page.add(encoded, version); !added) return std::unexpected(added.error());
    const TombstoneRun* const run = found->ts > ts ? nullptr : page.leave(encoded, &*version);
    valid = run != nullptr ? cursor_->seek(run->end) : skip_key(encoded);
  }
  return page.take(encoded);
}

/// Comes to each key at its oldest version.
Result<Page> Reader::scan_down(const env::KeySpan& span, PageWriter page, Timestamp ts) {
  const env::KeySpan stored = stored_span(span);
  bool valid = cursor_->seek_before(stored.end.empty() ? above_all_keys() : stored.end);
  Bytes encoded;
  while (valid && cursor_->key() >= stored.start) {
    const auto found = split_version_key(cursor_->key());
    if (!found) return damaged_key({});
    if (page.ended()) {
      auto key = decode_key(found->encoded);
      if (!key) return std::unexpected(key.error());
      key->push_back('\0');  // just above this key
      return page.take(encoded, env::KeySpan{span.start, std::move(*key)});
    }

    encoded = found->encoded;
    if (!page.meet(encoded)) return damaged_key(encoded);
    if (page.is_foreign()) {
      valid = cursor_->seek_before(page.skip_foreign(true));
      continue;
    }
    const bool is_there = found->ts <= ts && cursor_->seek_version(version_key(encoded, end_of_time));
    const bool is_newest = is_there && split_version_key(cursor_->key())->ts <= ts;
    const TombstoneRun* run = nullptr;
    if (!is_newest) page.leave(encoded, nullptr);
    if (is_newest || (is_there && cursor_->seek_version(version_key(encoded, ts)))) {
      const auto version = here();
      if (auto added = page.add(encoded, version); !added) return std::unexpected(added.error());
      if (is_newest) run = page.leave(encoded, &*version);
    }
    valid = cursor_->seek_before(run != nullptr ? run->start : encoded);
  }
  return page.take(encoded);
}

Result<std::optional<Bytes>> Reader::newer_in(const env::KeySpan& span, Timestamp ts, Bytes* reached) {
  const env::KeySpan stored = stored_span(span);
  bool valid = !is_empty(span) && cursor().seek(stored.start);
  while (valid && env::bounds(stored).contains(cursor_->key())) {
    const auto found = split_version_key(cursor_->key());
    if (!found) return damaged_key({});
    if (reached != nullptr) *reached = found->encoded;
    if (found->ts > ts || span.member != 0) {
      auto key = decode_key(found->encoded);
      if (!key) return std::unexpected(key.error());
      if (!codec::is_of_member(*key, span.member)) {
        valid = skip_to(encode_key(codec::skip_up_to_member(*key, span.member)));
        continue;
      }
      if (found->ts > ts) return std::move(*key);
    }
    valid = skip_key(Bytes{found->encoded});
  }
  return std::nullopt;
}

/// To the first key at or above `stored_key`, which is ahead.
bool Reader::skip_to(BytesView stored_key) {
  for (int step = 0; step < steps_before_seek; ++step) {
    if (!cursor_->next()) return false;
    if (cursor_->key() >= stored_key) return true;
  }
  return cursor_->seek(stored_key);
}

/// Past all versions of the key that the cursor is at.
bool Reader::skip_key(BytesView encoded) {
  for (int step = 0; step < steps_before_seek; ++step) {
    if (!cursor_->next()) return false;
    if (!is_of(cursor_->key(), encoded)) return true;
  }
  return cursor_->seek(after_versions(encoded));
}

}  // namespace ddb::mvcc
