#include "sql/fragment/column_cuts.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "codec/group_key.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

using codec::Value;

Bytes ascending_part(const Value& value) {
  Bytes part;
  codec::append_key_part(part, codec::to_view(value));
  return part;
}

/// FR1. The text '10' would be compared with a column of numbers as 10, and so out of its order among the cuts.
bool keeps_its_place(const CutColumn& column, const Value& value) {
  const Column* const declared = column.table->column(column.part.column);
  const Affinity affinity = declared != nullptr ? declared->affinity : Affinity::integer;
  if (std::holds_alternative<int64_t>(value) || std::holds_alternative<double>(value)) return affinity != Affinity::text;
  const auto* const text = std::get_if<std::string>(&value);
  if (text == nullptr) return std::holds_alternative<codec::Blob>(value);
  char* end = nullptr;
  (void)std::strtod(text->c_str(), &end);
  return affinity < Affinity::numeric || static_cast<unsigned char>(*end) > ' ' || end == text->c_str();
}

/// NULL: the key has none.
Value value_in_key(const CutColumn& column, BytesView key) {
  if (!key.starts_with(column.prefix)) return {};
  key.remove_prefix(column.prefix.size());
  return codec::take_key_part(key, column.part.order()).value_or(Value{});
}

/// Collects candidates in the form that sorts them.
class CutCandidates {
 public:
  CutCandidates(const CutColumn& column, const CutLimits& limits) : column_{column} {
    if (keeps_its_place(column, limits.lower)) lower_ = ascending_part(limits.lower);
    if (keeps_its_place(column, limits.upper)) upper_ = ascending_part(limits.upper);
  }

  void add(const Value& value) {
    if (!keeps_its_place(column_, value)) return;
    if (Bytes part = ascending_part(value); part > lower_ && (upper_.empty() || part < upper_)) parts_.push_back(std::move(part));
  }
  /// Nothing, unless both are integers.
  void interpolate(const Value& first, const Value& last) {
    constexpr int steps = 256;
    const auto *const from = std::get_if<int64_t>(&first), *const to = std::get_if<int64_t>(&last);
    for (int i = 0; from != nullptr && to != nullptr && i < steps; ++i)
      add(static_cast<int64_t>(*from + (__int128_t{*to} - *from) * i / steps));
  }
  size_t size() const { return parts_.size(); }
  std::vector<Bytes> sorted() && { return std::ranges::sort(parts_), std::move(parts_); }

 private:
  const CutColumn& column_;
  Bytes lower_, upper_;
  std::vector<Bytes> parts_;
};

Result<Value> end_of_column(env::Kv& kv, const CutColumn& column, bool highest) {
  const auto txn = kv.begin({});
  if (!txn) return std::unexpected(txn.error());
  const auto page =
      (*txn)->scan({.span = span_of_prefix(column.prefix), .reverse = highest != column.part.descending, .rows_max = 1});
  if (!page) return std::unexpected(page.error());
  return page->rows.empty() ? Value{} : value_in_key(column, page->rows.front().key);
}

/// The histogram lacks the rowid, and is too coarse between close bounds.
Result<std::vector<Bytes>> sample_column(env::Kv& kv, const CutColumn& column, const Distribution* sampled, CutLimits limits) {
  CutCandidates samples{column, limits};
  for (size_t i = 0; sampled != nullptr && i < sampled->bounds.size(); ++i) {
    BytesView bound = sampled->bounds[i];
    samples.add(codec::take_key_part(bound).value_or(Value{}));
  }
  if (samples.size() >= 2 * limits.intervals) return std::move(samples).sorted();
  for (Value* const bound : {&limits.lower, &limits.upper}) {
    if (keeps_its_place(column, *bound) || column.prefix.empty()) continue;
    auto end = end_of_column(kv, column, bound == &limits.upper);
    if (!end) return std::unexpected(end.error());
    *bound = *std::move(end);
  }
  samples.interpolate(limits.lower, limits.upper);
  return std::move(samples).sorted();
}

std::vector<Bytes> starts_of_ranges(env::Kv& kv, const CutColumn& column, const CutLimits& limits) {
  if (column.prefix.empty()) return {};
  const env::KeySpan all = span_of_prefix(column.prefix);
  const auto member = codec::member_of(all);
  if (member && member->hash != 0) return {};  // each range has all values
  CutCandidates starts{column, limits};
  for (const env::RangePlace& range : kv.places(all).value_or(std::vector<env::RangePlace>{}))
    starts.add(value_in_key(column, member ? codec::logical_bound(range.span.start, *member) : range.span.start));
  return starts.size() < limits.ranges_max ? std::move(starts).sorted() : std::vector<Bytes>{};
}

}  // namespace

bool CutColumn::is_usable() const {
  const Column* const declared = table->column(part.column);
  return part.expression.empty() && part.collation == Collation::binary &&
         (declared == nullptr || declared->collation == Collation::binary);
}

Bytes CutColumn::key_of(const Value& value) const {
  Bytes key = prefix;
  codec::append_key_part(key, codec::to_view(value), part.order());
  return key;
}

std::vector<Bytes> choose_cuts(const std::vector<Bytes>& samples, const std::vector<Bytes>& forced, size_t intervals) {
  std::vector<Bytes> cuts;
  const auto add = [&](const Bytes& cut) {
    if (cuts.empty() || cuts.back() < cut) cuts.push_back(cut);
  };
  for (size_t i = 0, first = 0; i <= forced.size(); ++i) {
    const size_t end =
        i < forced.size() ? static_cast<size_t>(std::ranges::lower_bound(samples, forced[i]) - samples.begin()) : samples.size();
    const size_t count = end - first;
    const size_t parts = count == 0 ? 0 : (count * intervals + samples.size() / 2) / samples.size();
    for (size_t part = 1; part < parts; ++part) add(samples[first + count * part / parts]);
    if (i < forced.size()) add(forced[i]);
    first = end;
  }
  return cuts;
}

Result<std::vector<Value>> cut_column(env::Kv& kv, const CutColumn& column, const TableStatistics& statistics,
                                      const CutLimits& limits) {
  const auto samples = sample_column(kv, column, statistics.find(column.part.column), limits);
  if (!samples) return std::unexpected(samples.error());
  std::vector<Value> values;
  for (BytesView cut : choose_cuts(*samples, starts_of_ranges(kv, column, limits), limits.intervals))
    values.push_back(*codec::take_key_part(cut));
  return values;
}

env::RangePlace first_place(env::Kv& kv, const env::KeySpan& span) {
  auto places = kv.places(span);
  return places && !places->empty() ? std::move(places->front()) : env::RangePlace{};
}

}  // namespace ddb::sql
