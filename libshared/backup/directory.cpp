#include "backup/directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <tuple>

#include "backup/times.hpp"

namespace ddb::backup {

std::string_view name_of(Kind kind) { return kind == Kind::full ? "full" : kind == Kind::incr ? "incr" : "follow"; }

std::string Part::name() const {
  std::string time = shown(to);
  time.resize(std::min(time.find('.'), time.size()));
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return fmt::format("{}Z-{}-{}.{}", time, to.value, from.value, name_of(kind));
}

std::optional<Part> Part::named(const std::string& name) {
  const size_t first = name.find('-'), second = name.rfind('-');
  if (first == second) return std::nullopt;
  Part part;
  std::from_chars(name.data() + first + 1, name.data() + second, part.to.value);
  std::from_chars(name.data() + second + 1, name.data() + name.size(), part.from.value);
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
