#include "backup/chain_check.hpp"

#include <algorithm>
#include <ranges>

#include "backup/archive.hpp"
#include "backup/file.hpp"
#include "backup/format.hpp"
#include "backup/suspect.hpp"

namespace ddb::backup {

bool is_whole(const std::string& directory, const Part& part) {
  auto file = File::open(directory + "/" + part.name());
  if (!file || !file->seek(part.bytes - std::min<uint64_t>(part.bytes, tail_bytes))) return false;
  return ends_segment(file->read(tail_bytes).value_or(Bytes{}));
}

Result<Timestamp> ChainCheck::last_moment() {
  const auto parts = list_parts(directory_);
  if (!parts) return parts.error().code == Code::not_found ? Result<Timestamp>{} : std::unexpected(parts.error());
  const auto known = std::exchange(whole_, {});
  const auto check = [&](const Part& part) {
    std::string name = part.name();
    const auto found = known.find(name);
    if ((found == known.end() || found->second != part.bytes) && !is_whole(directory_, part)) return false;
    whole_.emplace(std::move(name), part.bytes);
    return true;
  };
  // A restore begins with the newest full backup before its moment, whatever state that is in.
  Timestamp end{UINT64_MAX};
  for (const Part& base : *parts | std::views::reverse) {
    if (base.kind != Kind::full) continue;
    if (!check(base)) {
      end = base.to.prev();
      continue;
    }
    if (const std::string path = directory_ + "/" + base.name(); std::exchange(base_, path) != path) {
      const auto head = read_head(path);
      suspect_ = head ? suspicion(*head, path) : head.error();
    }
    Timestamp reached = base.to;
    for (const Part* next = nullptr; (next = part_after(*parts, reached)) != nullptr && check(*next);) reached = next->to;
    return std::min(reached, end);
  }
  return Timestamp{};
}

}  // namespace ddb::backup
