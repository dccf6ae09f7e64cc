#include "sql/read/spilled_rows.hpp"

#include <cstring>
#include <utility>

#include "env/span.hpp"

namespace ddb::sql {

Bytes SpilledRows::file_value(env::KeyValue row) {
  const auto size = static_cast<uint32_t>(row.key.size());
  return std::move(row.value.append(reinterpret_cast<const char*>(&size), sizeof size));
}

env::KeyValue SpilledRows::row_of(const Bytes& place, Bytes value) const {
  if (path_.kind == KeyPath::Kind::rows) return {place, std::move(value)};
  uint32_t size = 0;
  std::memcpy(&size, value.data() + value.size() - sizeof size, sizeof size);
  value.resize(value.size() - sizeof size);
  return {place.substr(place.size() - size), std::move(value)};
}

env::KeySpan SpilledRows::span_of(const KeyPiece& piece) const {
  return piece.point() && path_.kind != KeyPath::Kind::rows ? env::KeySpan{piece.start, prefix_end(piece.start)} : piece.span();
}

void SpilledRows::erase(const Bytes& row_key) { added_.erase(std::exchange(places_[row_key], {})); }

void SpilledRows::add(const Bytes& place, env::KeyValue row) {
  places_[row.key] = place;
  added_[place] = std::move(row);
}

Result<env::ScanPage> SpilledRows::scan(const env::ScanRequest& request) {
  auto stored = file_->scan(request);
  if (!stored) return stored;
  env::ScanPage page{{}, std::move(stored->rest)};
  const env::KeySpan covered = env::covered(request.span, request.reverse, page.rest);
  auto low = added_.lower_bound(covered.start);
  auto high = covered.end.empty() ? added_.end() : added_.lower_bound(covered.end);
  for (auto next = stored->rows.begin(); next != stored->rows.end() || low != high;) {
    const auto own = request.reverse && low != high ? std::prev(high) : low;
    if (low == high || (next != stored->rows.end() && (next->key < own->first) != request.reverse)) {
      env::KeyValue row = row_of(next->key, std::move(next->value));
      if (!places_.contains(row.key)) page.rows.push_back(std::move(row));
      ++next;
    } else if (page.rows.size() < request.rows_max) {
      page.rows.push_back(own->second);
      request.reverse ? --high : ++low;
    } else {
      page.rest =
          request.reverse ? env::KeySpan{request.span.start, own->first + '\0'} : env::KeySpan{own->first, request.span.end};
      break;
    }
  }
  return page;
}

}  // namespace ddb::sql
