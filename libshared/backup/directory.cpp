#include "backup/directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <tuple>
#include <utility>

#include "backup/times.hpp"

namespace ddb::backup {

std::string_view name_of(Kind kind) { return kind == Kind::full ? "full" : kind == Kind::incr ? "incr" : "follow"; }

std::string name_of(Timeline timeline) {
  return timeline == Timeline::first ? "first" : fmt::format("{:08x}", std::to_underlying(timeline));
}

std::optional<Timeline> timeline_named(std::string_view name) {
  if (name == name_of(Timeline::first)) return Timeline::first;
  uint32_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number, 16);
  return name_of(Timeline{number}) == name ? std::optional{Timeline{number}} : std::nullopt;
}

bool has_reached(Timestamp position, Timestamp until) {
  return position >= until || Timestamp::of(position.millis(), UINT16_MAX) == until;
}

std::string name_prefix(Timestamp to) {
  std::string time = shown(to);
  time.resize(std::min(time.find('.'), time.size()));
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return time + "Z";
}

std::string Part::name() const {
  const std::string branch = timeline == Timeline::first ? "" : "." + name_of(timeline);
  return fmt::format("{}-{}-{}{}.{}", name_prefix(to), to.value, from.value, branch, name_of(kind));
}

std::optional<Part> Part::named(const std::string& name) {
  const size_t first = name.find('-'), second = name.rfind('-');
  if (first == second) return std::nullopt;
  Part part;
  std::from_chars(name.data() + first + 1, name.data() + second, part.to.value);
  std::from_chars(name.data() + second + 1, name.data() + name.size(), part.from.value);
  if (const size_t dot = name.find('.'), last = name.rfind('.'); dot != last)
    part.timeline = timeline_named(name.substr(dot + 1, last - dot - 1)).value_or(Timeline::first);
  for (const Kind kind : {Kind::full, Kind::incr, Kind::follow}) {
    part.kind = kind;
    if (part.from < part.to && (kind == Kind::full) == !part.from && part.name() == name) return part;
  }
  return std::nullopt;
}

void sort_parts(Parts& parts) {
  std::ranges::sort(parts, {}, [](const Part& part) { return std::tuple{part.to, part.from}; });
}

const Part* full_before(const Parts& parts, Timestamp moment) {
  const auto found =
      std::find_if(parts.rbegin(), parts.rend(), [&](const Part& part) { return part.kind == Kind::full && part.to <= moment; });
  return found == parts.rend() ? nullptr : &*found;
}

const Part* part_after(const Parts& parts, Timestamp moment) {
  const auto found = std::find_if(parts.rbegin(), parts.rend(), [&](const Part& part) { return part.continues(moment); });
  return found == parts.rend() ? nullptr : &*found;
}

Timestamp reach_from(const Parts& parts, Timestamp moment) {
  while (const Part* const next = part_after(parts, moment)) moment = next->to;
  return moment;
}

Parts orphans(const Parts& parts) {
  Parts lost;
  Timestamp reached;
  for (const Part& part : parts) {
    // A file that `follow` has merged sorts behind some that it replaces.
    while (const Part* const next = reached < part.from ? part_after(parts, reached) : nullptr) reached = next->to;
    if (part.from <= reached) {
      reached = std::max(reached, part.to);
    } else {
      lost.push_back(part);
    }
  }
  return lost;
}

Parts outdated(const Parts& parts, Duration keep) {
  const Part* const base = parts.empty() ? nullptr : full_before(parts, earlier(parts.back().to, keep));
  Parts old;
  if (base == nullptr) return old;
  std::copy_if(parts.rbegin(), parts.rend(), std::back_inserter(old),
               [&](const Part& part) { return part.to <= base->to && &part != base; });
  return old;
}

}  // namespace ddb::backup
