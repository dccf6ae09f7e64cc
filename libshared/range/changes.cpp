#include "range/changes.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "proto/changes.hpp"

namespace ddb::range {

namespace {

constexpr size_t version_overhead_bytes = 16;
constexpr uint32_t keys_between_skips = 128;  // an attempt to skip unchanged keys costs as much as dozens of steps

/// Gathers the changes of one key after the other until a bound is reached.
class ChangesPage {
 public:
  ChangesPage(std::unique_ptr<env::Cursor> versions, Timestamp since, Timestamp at, const mvcc::ScanBounds& bounds)
      : cursor_{std::move(versions)}, since_{since}, at_{at}, bounds_{bounds} {}

  /// Of the keys that the leader remembers.
  Result<mvcc::Page> look_up(const std::vector<Bytes>& keys, const env::KeySpan& span) {
    for (const Bytes& key : keys) {
      if (full()) return take({key, span.end}, span);
      if (auto added = add(key); !added) return std::unexpected(added.error());
    }
    return std::move(page_);
  }

  /// Of all keys. The newest version of each comes first, and for most keys it tells that there is nothing.
  Result<mvcc::Page> walk(const env::KeySpan& span) {
    const env::KeySpan stored = mvcc::stored_span(span);
    bool valid = cursor_->seek_newer(stored.start, since_.value);
    while (valid && env::bounds(stored).contains(cursor_->key())) {
      const auto found = mvcc::split_version_key(cursor_->key());
      const Bytes encoded{found ? found->encoded : BytesView{}};
      if (!found || found->ts > since_ || full() || span.member != 0) {
        auto key = mvcc::decode_key(encoded);
        if (!key) return std::unexpected(key.error());
        if (full()) return take({*std::move(key), span.end}, span);
        if (!codec::is_of_member(*key, span.member)) {  // GR8
          ++seen_;
          valid = cursor_->seek(mvcc::encode_key(codec::skip_up_to_member(*key, span.member)));
          continue;
        }
        if (auto added = add(*key); !added) return std::unexpected(added.error());
      } else if (++seen_ % keys_between_skips == 0) {
        valid = cursor_->seek_newer(mvcc::version_key(encoded, Timestamp{}), since_.value);
        continue;
      } else {
        valid = cursor_->next();
        if (!valid || !is_at(encoded)) continue;
      }
      valid = cursor_->seek(mvcc::version_key(encoded, Timestamp{}));
    }
    return std::move(page_);
  }

 private:
  bool full() const {
    return page_.rows.size() >= bounds_.rows_max || bytes_ >= bounds_.bytes_max || seen_ >= bounds_.versions_max;
  }

  bool is_at(BytesView encoded) const {
    return cursor_->key().size() == encoded.size() + mvcc::timestamp_bytes && cursor_->key().starts_with(encoded);
  }

  Result<void> add(const Bytes& key) {
    const Bytes encoded = mvcc::encode_key(key);
    proto::KeyChanges changes;
    ++seen_;
    for (bool valid = cursor_->seek(mvcc::version_key(encoded, at_)); valid && is_at(encoded); valid = cursor_->next()) {
      const auto version = mvcc::decode_version(cursor_->key(), cursor_->value());
      if (!version) return std::unexpected(version.error());
      if (version->ts <= since_ && changes.versions.empty()) break;
      auto value = version->tombstone ? std::nullopt : std::optional{Bytes{version->row}};
      bytes_ += version->row.size() + version_overhead_bytes;
      changes.cut = version->ts > since_ && !changes.versions.empty() && full();
      if (version->ts <= since_ || changes.cut) {
        changes.before = std::move(value);
        break;
      }
      ++seen_;
      changes.versions.push_back({version->ts, std::move(value)});
    }
    const auto has_value = [](const proto::KeyVersion& version) { return version.value.has_value(); };
    if (!changes.before && !changes.cut && std::ranges::none_of(changes.versions, has_value)) return {};
    bytes_ += key.size();
    page_.rows.push_back({key, codec::encode(changes)});
    return {};
  }

  /// Never without rows: a client's timeout is for the next row, and a large range may have none.
  mvcc::Page take(env::KeySpan rest, const env::KeySpan& span) {
    if (page_.rows.empty()) page_.rows.push_back({span.start, codec::encode(proto::KeyChanges{})});
    page_.rest = std::move(rest);
    return std::move(page_);
  }

  const std::unique_ptr<env::Cursor> cursor_;
  const Timestamp since_;
  const Timestamp at_;
  const mvcc::ScanBounds& bounds_;
  mvcc::Page page_;
  uint64_t bytes_ = 0;
  uint32_t seen_ = 0;
};

}  // namespace

Result<mvcc::Page> scan_changes(std::unique_ptr<env::Cursor> versions, mvcc::RecentWrites* recent, const env::KeySpan& span,
                                Timestamp since, Timestamp at, const mvcc::ScanBounds& bounds) {
  if (env::is_empty(span)) return mvcc::Page{};
  // A page takes at least one key, whatever the client asks for.
  const mvcc::ScanBounds least{bounds.rows_max, std::max<uint64_t>(bounds.bytes_max, 1), bounds.versions_max};
  ChangesPage page{std::move(versions), since, at, least};
  return recent != nullptr && recent->knows_since(since) ? page.look_up(recent->all_newer_in(span, since), span)
                                                         : page.walk(span);
}

}  // namespace ddb::range
