#include "backup/chain_check.hpp"

#include <algorithm>
#include <ranges>

#include "backup/suspect.hpp"
#include "backup/timeline.hpp"

namespace ddb::backup {

Result<bool> is_whole(Storage& storage, const Part& part) {
  const auto source = storage.open(part, part.bytes - std::min<uint64_t>(part.bytes, tail_bytes), true);
  const auto tail = source ? (*source)(tail_bytes) : std::unexpected(source.error());
  if (!tail && tail.error().detail == storage_away) return std::unexpected(tail.error());
  return tail && ends_segment(*tail);
}

Result<Label> read_label(Storage& storage, const Part& part, const PrivateKeys& keys) {
  auto source = storage.open(part, 0, true);
  if (!source) return std::unexpected(source.error());
  SegmentReader reader{*std::move(source), storage.path_of(part), keys};
  auto head = reader.next_segment();
  if (!head) return std::unexpected(head.error());
  return Label{**std::move(head), reader.recipients()};
}

Result<bool> ChainCheck::check(const Part& part, const std::map<std::string, uint64_t>& known) {
  const auto found = known.find(part.name());
  auto whole = found != known.end() && found->second == part.bytes ? Result<bool>{true} : is_whole(storage_, part);
  if (whole.value_or(false)) trust(part);
  return whole;
}

Result<void> ChainCheck::begin_with(const Part& base) {
  if (base_ == storage_.path_of(base)) return {};
  const auto label = read_label(storage_, base);
  if (!label && label.error().detail == storage_away) return std::unexpected(label.error());
  base_ = storage_.path_of(base);
  base_moment_ = base.to;
  suspect_ = label ? suspicion(label->head, base_) : label.error();
  if (label) recipients_ = label->recipients;
  return {};
}

Result<Timestamp> ChainCheck::last_moment(Timeline timeline) {
  auto parts = storage_.list();
  if (!parts) return parts.error().code == Code::not_found ? Result<Timestamp>{} : std::unexpected(parts.error());
  parts = parts_of(*std::move(parts), timeline);
  const auto known = std::exchange(whole_, {});
  // A full backup that is cut off needs a successor, even if an older one leads past it.
  Timestamp end{UINT64_MAX};
  for (const Part& base : *parts | std::views::reverse) {
    if (base.kind != Kind::full) continue;
    Timestamp reached;
    for (const Part* next = &base; next != nullptr; next = part_after(*parts, reached)) {
      const auto whole = check(*next, known);
      if (!whole) return std::unexpected(whole.error());
      if (!*whole) break;
      reached = next->to;
    }
    if (!reached) {
      end = base.to.prev();
      continue;
    }
    if (auto begun = begin_with(base); !begun) return std::unexpected(begun.error());
    return std::min(reached, end);
  }
  return Timestamp{};
}

}  // namespace ddb::backup
