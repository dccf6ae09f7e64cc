#include "backup/damage.hpp"

#include "backup/hold.hpp"
#include "backup/ledger.hpp"
#include "backup/reporter.hpp"
#include "backup/timeline.hpp"

namespace ddb::backup {

namespace {

Timestamp newest_full_moment(const Parts& timeline) {
  const Part* const full = full_before(timeline, Timestamp{UINT64_MAX});
  return full != nullptr ? full->to : Timestamp{};
}

}  // namespace

Result<std::vector<DamagedChain>> find_damaged_chains(Archive& archive) {
  const auto parts = archive.list();
  if (!parts) return std::unexpected(parts.error());
  std::vector<DamagedChain> damaged;
  for (const Parts& timeline : timelines_of(*parts)) {
    const Timestamp base = newest_full_moment(timeline);
    const auto used = archive.use_timeline(timeline.back().timeline);
    const auto checked = used ? archive.verify(base ? base.prev() : base) : std::unexpected(used.error());
    if (checked) continue;
    if (checked.error().code != Code::bad_data) return std::unexpected(checked.error());
    damaged.push_back({timeline.back().timeline, base, checked.error()});
  }
  return damaged;
}

std::vector<DamagedChain> chain_in_use(const Archive& archive, const Parts& listed, const Error& why) {
  if (!archive.timeline()) return {};
  const Parts parts = parts_of(listed, *archive.timeline());
  if (parts.empty()) return {};
  return {DamagedChain{*archive.timeline(), newest_full_moment(parts), why}};
}

Result<bool> report_damage(Connection& connection, Storage& storage, const std::vector<DamagedChain>& chains) {
  Ledger ledger{connection, storage, Hold::of_storage(connection, &storage).name(), Kind::incr};
  for (const DamagedChain& chain : chains) {
    auto is_own = ledger.note_damage(chain.timeline, chain.base);
    if (is_own.value_or(false)) Reporter{connection, &storage}.found_damage(chain.base, chain.why);
    if (is_own.value_or(true)) return is_own;
  }
  return false;
}

}  // namespace ddb::backup
