#include "pg/type/multirange.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

// The first byte of a range in binary. Each flag of the upper end is twice that of the lower one.
constexpr unsigned range_is_empty = 1, lower_is_inside = 2, lower_is_missing = 8;

SqlResult<codec::Value> take_range_end(BytesView bytes, uint32_t element, Format format) {
  return element == oid::numeric ? take_digits(bytes, format) : take_value(bytes, element, format);
}

SqlResult<void> put_one_range(Bytes& out, const Range& range) {
  const auto flags = [](const Range::End& end) { return !end.value ? lower_is_missing : end.inside ? lower_is_inside : 0; };
  out += static_cast<char>(range.empty ? range_is_empty : flags(range.lower) + 2 * flags(range.upper));
  const uint32_t element = element_of_range(range.type);
  for (const Range::End* const end : {&range.lower, &range.upper}) {
    if (!end->value) continue;
    const auto value = take_range_end(*end->value, element, Format::text);
    if (!value) return std::unexpected(value.error());
    Bytes bytes;
    if (auto put = put_binary(bytes, element, codec::to_view(*value)); !put) return put;
    put_big_endian(out, bytes.size()), out += bytes;
  }
  return {};
}

SqlResult<Range> take_one_range(BytesView bytes, uint32_t type) {
  Cut in{bytes};
  const uint32_t flags = in.number(1), element = element_of_range(type);
  std::array<Range::End, 2> ends;
  for (size_t i = 0; i < ends.size() && in.good(); ++i) {
    if ((flags & (range_is_empty | lower_is_missing << i)) != 0) continue;
    const auto value = take_range_end(in.take(in.number()), element, Format::binary);
    if (!value) return std::unexpected(value.error());
    ends.at(i) = {text_of_value(element, codec::to_view(*value)), (flags & lower_is_inside << i) != 0};
  }
  if (!in.done()) return refuse("22P03", "incorrect binary data format: no range");
  return (flags & range_is_empty) != 0 ? Range::read("empty", type) : Range::of(type, ends[0], ends[1]);
}

}  // namespace

Multirange Multirange::of(uint32_t type, std::vector<Range> ranges) {
  std::erase_if(ranges, [](const Range& one) { return one.empty; });
  std::ranges::sort(ranges, [](const Range& a, const Range& b) { return sql::spend(), a.starts_before(b); });
  Multirange out{type};
  for (Range& one : ranges) {
    Range* const last = out.ranges.empty() ? nullptr : &out.ranges.back();
    if (last != nullptr && (last->overlaps(one) || last->adjoins(one))) *last = *last->joined(one, true);
    else out.ranges.push_back(std::move(one));
  }
  return out;
}

SqlResult<std::vector<std::string_view>> Multirange::split(std::string_view text) {
  const auto malformed = [&] { return refuse("22P02", fmt::format("malformed multirange literal: \"{}\"", text)); };
  std::string_view rest = trimmed(text);
  if (!take_prefix(rest, "{")) return malformed();
  std::vector<std::string_view> out;
  while ((rest = trimmed(rest)) != "}") {
    if (!out.empty() && !take_prefix(rest, ",")) return malformed();
    const std::string_view start = rest = trimmed(rest);
    if (take_while(rest, is_ascii_letter).empty() && (!take_item(rest, ")]") || !take_one_of(rest, ")]"))) return malformed();
    out.push_back(start.substr(0, start.size() - rest.size()));
  }
  return out;
}

SqlResult<Multirange> Multirange::of(std::string_view text, uint32_t type, const Zone& zone) {
  const auto parts = split(text);
  if (!parts) return std::unexpected(parts.error());
  std::vector<Range> all;
  for (const std::string_view part : *parts) {
    auto range = Range::of(part, type, zone);
    if (!range) return std::unexpected(range.error());
    all.push_back(*std::move(range));
  }
  return of(type, std::move(all));
}

std::string Multirange::text(const Zone& zone) const {
  std::string out = "{";
  for (const Range& one : ranges) (out += out.size() > 1 ? "," : "") += one.text(zone);
  return out + "}";
}

Range Multirange::hull() const {
  return ranges.empty() ? Range{type, true, {}, {}} : Range{type, false, ranges.front().lower, ranges.back().upper};
}

Multirange Multirange::common(const Multirange& other) const {
  Multirange out{type};
  for (const Range& one : ranges) {
    auto next = std::ranges::partition_point(other.ranges, [&](const Range& earlier) { return earlier.before(one); });
    for (; next != other.ranges.end() && next->overlaps(one); ++next) out.ranges.push_back(one.common(*next));
  }
  return out;
}

Multirange Multirange::without(const Multirange& other) const {
  Multirange gaps{type};
  Range::End start;
  for (const Range& one : other.ranges) {
    if (one.lower.value) gaps.ranges.push_back({type, false, start, {one.lower.value, !one.lower.inside}});
    start = {one.upper.value, !one.upper.inside};
  }
  if (start.value || other.ranges.empty()) gaps.ranges.push_back({type, false, start, {}});
  return common(gaps);
}

SqlResult<void> put_ranges(Bytes& out, uint32_t type, std::string_view text) {
  if (is_range(type)) {
    const auto range = Range::read(text, type);
    return range ? put_one_range(out, *range) : std::unexpected(range.error());
  }
  const auto all = Multirange::of(text, range_of_multirange(type));
  if (!all) return std::unexpected(all.error());
  put_big_endian(out, all->ranges.size());
  for (const Range& one : all->ranges) {
    Bytes bytes;
    if (auto put = put_one_range(bytes, one); !put) return put;
    put_big_endian(out, bytes.size()), out += bytes;
  }
  return {};
}

SqlResult<std::string> take_ranges(BytesView bytes, uint32_t type) {
  if (is_range(type)) {
    const auto range = take_one_range(bytes, type);
    return range ? SqlResult<std::string>{range->text()} : std::unexpected(range.error());
  }
  Cut in{bytes};
  std::vector<Range> all;
  for (uint32_t left = in.number(); left > 0 && in.good(); --left) {
    auto range = take_one_range(in.take(in.number()), range_of_multirange(type));
    if (!range) return std::unexpected(range.error());
    all.push_back(*std::move(range));
  }
  if (!in.done()) return refuse("22P03", "incorrect binary data format: no multirange");
  return Multirange::of(range_of_multirange(type), std::move(all)).text();
}

}  // namespace ddb::pg
