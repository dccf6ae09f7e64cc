#include "backup/ledger.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "net/address.hpp"
#include "proto/recovery.hpp"

namespace ddb::backup {

namespace {

constexpr const char* chain_prefix = "backup/chain/";
constexpr const char* full_moments_key = "backup/fulls";
constexpr size_t chain_records_max = 1000;  // some people name a new directory each day
constexpr size_t full_moments_max = 64;
constexpr uint64_t full_moment_window_ms = 60'000;

using ChainRecords = std::vector<ChainRecord>;
using TimeSpans = std::vector<TimeSpan>;

Result<ChainRecords> read_chain_records(Connection& connection) {
  auto entries = read_records(connection, chain_prefix);
  if (!entries) return std::unexpected(entries.error());
  ChainRecords records;
  for (const env::MetaEntry& entry : *entries) records.push_back(codec::decode<ChainRecord>(entry.value).value_or(ChainRecord{}));
  evict_records(connection, *std::move(entries), chain_records_max);
  return records;
}

/// As ChainRecord::oracles.
Result<std::vector<std::string>> read_oracle_addresses(Connection& connection) {
  const auto entries = read_records(connection, proto::oracles_key);
  if (!entries) return std::unexpected(entries.error());
  std::vector<std::string> addresses;
  const auto parsed = net::parse_addresses(entries->empty() ? "" : entries->front().value);
  for (const net::Address& address : parsed.value_or(std::vector<net::Address>{})) {
    if (!address.is_local()) addresses.push_back(net::to_string(address));
  }
  return addresses;
}

/// The record that has noted one of these files last; nullptr: none has.
const ChainRecord* last_to_know(const ChainRecords& records, const Parts& parts) {
  const ChainRecord* last = nullptr;
  for (const ChainRecord& record : records) {
    const auto is_listed = [&](Timestamp end) { return std::ranges::binary_search(parts, end, {}, &Part::to); };
    if (std::ranges::any_of(record.ends, is_listed) && (last == nullptr || record.announced > last->announced)) last = &record;
  }
  return last;
}

bool any_remembers(const ChainRecords& records, Timestamp end) {
  return std::ranges::any_of(records, [&](const ChainRecord& record) { return record.remembers(end); });
}

/// Adds what an earlier release has left in the cluster of these files: the moment of a hold, or the last file's description.
Result<ChainRecords> with_earlier_releases(Connection& connection, ChainRecords records, const Parts& parts) {
  const auto holds = read_records(connection, "collect/reader/");
  const auto last = holds ? read_records(connection, last_backup_key) : holds;
  if (!last) return std::unexpected(last.error());
  const auto add = [&](Timestamp end) {
    if (!any_remembers(records, end)) records.push_back({.horizon = end, .ends = {end}});
  };
  for (const env::MetaEntry& hold : *holds) {
    if (!hold.lease) add(Timestamp{std::strtoull(hold.value.c_str(), nullptr, 10)});
  }
  // That description is not exact, so it counts only if no file with a record has the same second.
  for (const Part& part : parts) {
    if (last->empty() || last->front().value != last_backup_text(part)) continue;
    const auto is_same_second = [&](const ChainRecord& record) {
      return record.announced.millis() / 1000 == part.to.millis() / 1000;
    };
    if (std::ranges::none_of(records, is_same_second)) add(part.to);
  }
  return records;
}

std::optional<Timeline> last_own_timeline(const ChainRecords& records, const Parts& parts) {
  std::optional<Timeline> own;
  for (const Parts& timeline : timelines_of(parts)) {
    if (is_own_timeline(records, timeline)) own = timeline.back().timeline;
  }
  return own;
}

}  // namespace

std::string last_backup_text(const Part& part) {
  return fmt::format("{} {} {}", part.to.millis() / 1000, name_of(part.kind), part.bytes);
}

Ledger::Ledger(Connection& connection, Storage& storage, const Bytes& name, Kind writer)
    : connection_{connection}, storage_{storage}, writer_{writer}, stored_{connection, chain_prefix + name} {}

std::unexpected<Error> Ledger::changed() const {
  return fail(Code::try_again, "somebody else is writing to " + storage_.name(), "try again", chain_changed);
}

Result<Ledger::Findings> Ledger::inspect() {
  auto found = inspect_once();
  // What is merged during a listing may be missed under both of its names.
  return found && !found->own ? inspect_once() : found;
}

Result<Ledger::Findings> Ledger::inspect_once() {
  // The other writer goes on meanwhile. The later record has each listed file, or has passed it with its horizon.
  const auto before = stored_.read();
  auto parts = before ? storage_.list() : std::unexpected(before.error());
  const auto after = parts ? stored_.read() : std::unexpected(parts.error());
  auto records = after ? read_chain_records(connection_) : std::unexpected(after.error());
  if (records) records = with_earlier_releases(connection_, *std::move(records), *parts);
  if (!records) return std::unexpected(records.error());
  if (parts->empty()) return Findings{.own = Timeline::first};

  Findings found{*std::move(parts)};
  const Parts own = parts_of(found.parts, after->timeline);
  const bool continues =
      own.empty() ? after->timeline != Timeline::first : own.back().to >= before->horizon && after->explains(own);
  found.own = continues ? after->timeline : last_own_timeline(*records, found.parts);
  const ChainRecord* const knowing = last_to_know(*records, found.parts);
  found.knows_a_file = knowing != nullptr;
  const auto oracles = read_oracle_addresses(connection_);
  if (!oracles) return std::unexpected(oracles.error());
  // A copy that starts before the original's next backup must not take its timeline.
  found.has_moved = (continues || knowing == nullptr ? *after : *knowing).has_moved_to(*oracles);
  if (found.has_moved) found.own.reset();
  return found;
}

Result<Revision> Ledger::enter(Timeline timeline, const Parts& parts) {
  const auto oracles = read_oracle_addresses(connection_);
  if (!oracles) return std::unexpected(oracles.error());
  const auto stored = stored_.update([&](ChainRecord& record) -> Result<void> {
    record.adopt(timeline, parts);
    record.oracles = *oracles;
    seen_ = record;
    return {};
  });
  if (!stored) return std::unexpected(stored.error());
  return !parts.empty() && parts.back().to == seen_.announced ? seen_.revision : Revision{};
}

Result<void> Ledger::begin(Timestamp moment) {
  const Timestamp previous = begun_in(seen_);
  return stored_.update([&](ChainRecord& record) -> Result<void> {
    const Timestamp begun = std::exchange(begun_in(record), moment);
    if (record.timeline != seen_.timeline || (begun != previous && begun != moment)) return changed();
    // A snapshot may be from between the beginning of the last file and its announcement.
    if (!seen_.ends.empty() && seen_.ends.back() >= record.horizon && !record.remembers(seen_.ends.back())) return changed();
    seen_ = record;
    return {};
  });
}

Result<bool> Ledger::note_damage(Timeline timeline, Timestamp base) {
  const auto stored = stored_.update([&](ChainRecord& record) -> Result<void> {
    if (record.timeline != timeline || !record.announced) return fail(Code::not_found, "the cluster writes another timeline");
    record.damaged = std::max(record.damaged, base);
    return {};
  });
  if (!stored && stored.error().code != Code::not_found) return std::unexpected(stored.error());
  return stored.has_value();
}

TimeSpans Ledger::ends_within(Timestamp from, Timestamp to) const {
  TimeSpans within;
  for (const Timestamp end : seen_.ends) {
    if (from < end && end < to) within.push_back({end, end});
  }
  return within;
}

Result<void> Ledger::announce(const Part& part, Revision revision) {
  const auto oracles = read_oracle_addresses(connection_);
  const auto listed = oracles ? storage_.list_from(seen_.horizon) : std::unexpected(oracles.error());
  if (!listed) return std::unexpected(listed.error());
  const Parts parts = parts_of(*listed, part.timeline);
  const auto overtakes = [&](const Part& other) { return part.from && other.from && other.to > part.from; };
  if (std::ranges::any_of(parts, overtakes)) return changed();
  return stored_.update([&](ChainRecord& record) -> Result<void> {
    if (record.timeline != part.timeline || begun_in(record) != part.to) return changed();
    if (!record.explains(parts)) {
      const auto records = read_chain_records(connection_);
      if (!records) return std::unexpected(records.error());
      if (!is_own_timeline(*records, parts)) return changed();
      record.adopt(part.timeline, parts);
    }
    record.add(part.to, parts);
    record.announced = part.to;
    record.revision = revision;
    record.oracles = *oracles;
    seen_ = record;
    return {};
  });
}

Result<std::optional<Timeline>> find_own_timeline(Connection& connection, const Parts& parts) {
  const auto records = read_chain_records(connection);
  if (!records) return std::unexpected(records.error());
  return last_own_timeline(*records, parts);
}

Result<bool> is_own_cluster(Connection& connection, uint64_t cluster) {
  if (cluster == connection.cluster()) return true;
  const auto former = read_records(connection, proto::former_cluster_prefix + proto::meta_id(cluster));
  return former ? Result<bool>{!former->empty()} : std::unexpected(former.error());
}

/// An increment may be read just after the moment is assigned. So a window for the moment is stored first, and narrowed afterwards.
Result<Moment> take_full_moment(Connection& connection, SavedMirror& mirror) {
  const auto replace = [&](const TimeSpan& old, const TimeSpan& fresh) {
    return StoredRecord<TimeSpans>{connection, full_moments_key}.update([&](TimeSpans& all) -> Result<void> {
      std::erase(all, old);
      all.push_back(fresh);
      if (all.size() > full_moments_max) all.erase(all.begin());
      return {};
    });
  };
  auto moment = mirror.advance();
  while (moment) {
    const TimeSpan window{moment->at, Timestamp::of(moment->at.millis() + full_moment_window_ms, 0)};
    if (auto opened = replace(window, window); !opened) return std::unexpected(opened.error());
    moment = mirror.advance();
    if (!moment) break;
    if (auto narrowed = replace(window, {moment->at, moment->at}); !narrowed) return std::unexpected(narrowed.error());
    if (window.contains(moment->at)) break;
  }
  return moment;
}

Result<TimeSpans> full_moments_within(Connection& connection, Timestamp from, Timestamp to) {
  auto all = StoredRecord<TimeSpans>{connection, full_moments_key}.read();
  if (all) std::erase_if(*all, [&](const TimeSpan& span) { return span.last <= from || span.first >= to; });
  return all;
}

}  // namespace ddb::backup
