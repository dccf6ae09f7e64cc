#include "proto/collect.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "env/span.hpp"
#include "proto/journal.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::proto {

namespace {

constexpr const char* allowed_key = "collect/allowed";
constexpr const char* by_key_key = "collect/by_key";
constexpr const char* guard_key = "collect/guard";
constexpr BytesView reader_prefix = "collect/reader/";
constexpr BytesView scope_prefix = "collect/scope/";
constexpr BytesView keep_prefix = "collect/keep/";
constexpr uint64_t hold_idle_ms = 60'000;  // a process that runs renews its hold more often
constexpr uint64_t age_seconds_max = 100 * 366 * 86'400ULL;

std::optional<uint64_t> parse(BytesView text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

env::MetaOp put(Bytes key, Timestamp ts, LeaseId lease = {}) {
  return {.key = std::move(key), .value = std::to_string(ts.value), .end = {}, .lease = lease};
}

env::MetaOp put_hold(BytesView name, Timestamp renewed, Timestamp until) {
  return {Bytes{keep_prefix}.append(name), std::to_string(renewed.value) + " " + std::to_string(until.value), {}, {}};
}

std::optional<Thresholds> decode_thresholds(BytesView value) {
  auto thresholds = codec::decode<Thresholds>(value);
  return thresholds && thresholds->is_valid() ? std::optional{*std::move(thresholds)} : std::nullopt;
}

/// A program of an earlier release renews a hold without touching its scope.
Thresholds read_protection(const env::MetaRange& range, const env::MetaEntry& reader, Timestamp ts) {
  const Bytes key = Bytes{scope_prefix} + reader.key.substr(reader_prefix.size());
  const auto scope = std::ranges::lower_bound(range.entries, key, {}, &env::MetaEntry::key);
  if (scope == range.entries.end() || scope->key != key) return Thresholds{ts};
  if (scope->mod_revision != reader.mod_revision && DDB_KEEPS("F16.stale")) return Thresholds{ts};
  return decode_thresholds(scope->value).value_or(Thresholds{ts});
}

/// The shared keys end with the prefix of table 1, which a transaction of any database may read to get its timestamp.
std::array<env::KeySpan, 2> spans_read_in(uint64_t database) {
  Bytes first_table;
  codec::append_key_prefix(first_table, codec::system_table + 1, 0);
  return {env::KeySpan{{}, first_table + '\0'}, env::KeySpan{codec::database_start(database), codec::database_start(database + 1)}};
}

std::optional<MetaTxnRequest> protect(const CollectState& state, const Thresholds& protection, BytesView name, LeaseId lease) {
  const auto is_lost = [&](const env::KeySpan& part) { return protection.at(part.start) < state.by_key.highest(part); };
  if (DDB_KEEPS("H2") && std::ranges::any_of(protection.parts({}), is_lost)) return std::nullopt;
  MetaTxnRequest request;
  if (DDB_KEEPS("H2.allowed")) request.compares = {{allowed_key, state.allowed_seen}};
  request.ops = {put(guard_key, protection.lowest()), put(Bytes{reader_prefix}.append(name), protection.lowest(), lease)};
  if (!protection.is_uniform()) request.ops.push_back({Bytes{scope_prefix}.append(name), codec::encode(protection), {}, lease});
  return request;
}

Result<void> read_timestamp(const env::MetaRange& range, const env::MetaEntry& entry, CollectState& state) {
  const auto number = parse(entry.value);
  if (!number) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold a timestamp");
  const Timestamp ts{*number};
  if (entry.key == allowed_key) {
    state.allowed = ts;
    state.allowed_seen = entry.mod_revision;
  } else if (entry.key == guard_key) {
    state.guard_seen = entry.mod_revision;
  } else {
    state.lowest_reader = std::min(state.lowest_reader, ts);
    state.protections.push_back(read_protection(range, entry, ts));
  }
  return {};
}

/// One that cannot be read is kept, and so is what it names.
void read_dropped(const env::MetaEntry& entry, CollectState& state) {
  if (auto what = codec::decode<env::Dropped>(entry.value)) state.dropped.push_back({entry.key, entry.mod_revision, std::move(*what)});
}

/// One that cannot be read has ended.
Hold read_hold(const env::MetaEntry& entry) {
  const BytesView text = entry.value;
  const size_t space = std::min(text.find(' '), text.size());
  return {.name = entry.key.substr(keep_prefix.size()),
          .seen = entry.mod_revision,
          .renewed = {parse(text.substr(0, space)).value_or(0)},
          .until = {parse(text.substr(std::min(space + 1, text.size()))).value_or(0)}};
}

/// What `b` leaves of `spans`.
std::vector<env::KeySpan> subtract(const std::vector<env::KeySpan>& spans, const env::KeySpan& b) {
  std::vector<env::KeySpan> left;
  for (const auto& a : spans) std::ranges::move(env::subtract(a, b), std::back_inserter(left));
  return left;
}

}  // namespace

std::optional<Duration> read_collect_age(const env::MetaRange& range) {
  if (range.entries.empty()) return std::nullopt;
  const auto seconds = parse(range.entries.front().value);
  if (!seconds || *seconds > age_seconds_max) return std::nullopt;
  return std::max<Duration>(std::chrono::seconds{*seconds}, collect_age_min);
}

std::optional<Duration> read_check_interval(const env::MetaRange& range) {
  const auto seconds = range.entries.empty() ? std::nullopt : parse(range.entries.front().value);
  if (!seconds || *seconds > age_seconds_max) return std::nullopt;
  if (*seconds == 0) return std::chrono::seconds{age_seconds_max};
  return std::max<Duration>(check_interval_min, std::chrono::seconds{*seconds});
}

Timestamp CollectState::allowed_in(std::optional<uint64_t> database) const {
  if (!database) return by_key.highest();
  const auto [shared, own] = spans_read_in(*database);
  return std::max(by_key.highest(shared), by_key.highest(own));
}

Thresholds protection_of(std::optional<uint64_t> database, Timestamp ts) {
  if (!database || !DDB_KEEPS("F16")) return Thresholds{ts};
  const auto [shared, own] = spans_read_in(*database);
  return Thresholds::lower(Thresholds{ts}.within(shared, Thresholds::unlimited), Thresholds{ts}.within(own, Thresholds::unlimited));
}

Result<CollectState> read_collect_state(const env::MetaRange& range) {
  CollectState state;
  for (const auto& entry : range.entries) {
    const bool known = entry.key == allowed_key || entry.key == guard_key || entry.key.starts_with(reader_prefix);
    if (entry.key.starts_with(env::dropped_prefix)) read_dropped(entry, state);
    if (entry.key.starts_with(keep_prefix)) state.holds.push_back(read_hold(entry));
    if (entry.key == by_key_key) {
      auto by_key = decode_thresholds(entry.value);
      if (!by_key) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold thresholds");
      state.by_key = *std::move(by_key);
    }
    if (!known) continue;  // or a newer program's
    if (auto read = read_timestamp(range, entry, state); !read) return std::unexpected(read.error());
  }
  state.by_key = Thresholds::higher(state.by_key, Thresholds{state.allowed});
  return state;
}

std::optional<Raise> raise_allowed(const CollectState& state, Timestamp to) {
  Thresholds next{to};
  if (state.lowest_reader < to && DDB_KEEPS("F3.protected")) next = Thresholds::lower(next, Thresholds::lower(state.protections));
  next = Thresholds::higher(next, state.by_key);
  if (next == state.by_key) return std::nullopt;
  MetaTxnRequest request;
  request.compares = {{allowed_key, state.allowed_seen}};
  if (DDB_KEEPS("H2.guard")) request.compares.push_back({guard_key, state.guard_seen});
  request.ops = {put(allowed_key, next.lowest())};
  if (!next.is_uniform()) request.ops.push_back({by_key_key, codec::encode(next), {}, {}});
  else if (!state.by_key.is_uniform()) request.ops.push_back({by_key_key, std::nullopt, {}, {}});
  // J17: nobody asks when definitions changed once the rows of that time are gone.
  if (const Timestamp start = journal_start(next.lowest())) request.ops.push_back({journal_prefix, std::nullopt, journal_key(start), {}});
  return Raise{std::move(next), std::move(request)};
}

std::optional<MetaTxnRequest> protect_reader(const CollectState& state, const Thresholds& protection, LeaseId lease) {
  return protect(state, protection, meta_id(lease.value), lease);
}

std::optional<MetaTxnRequest> place_hold(const CollectState& state, BytesView name, Timestamp ts, Timestamp now, Duration time,
                                         std::optional<uint64_t> database) {
  auto request = protect(state, protection_of(database, ts), name, {});
  if (!request) return std::nullopt;
  const Timestamp until = Timestamp::of(now.millis() + static_cast<uint64_t>(time / std::chrono::milliseconds{1}), 0);
  request->ops.push_back(put_hold(name, now, until));
  return request;
}

MetaTxnRequest release_hold(BytesView name) {
  MetaTxnRequest request;
  for (const BytesView prefix : {reader_prefix, scope_prefix, keep_prefix})
    request.ops.push_back({.key = Bytes{prefix}.append(name), .value = std::nullopt, .end = {}, .lease = {}});
  return request;
}

std::vector<MetaTxnRequest> end_holds(const CollectState& state, Timestamp now, bool short_of_room) {
  const auto oldest = std::ranges::min_element(state.holds, {}, &Hold::renewed);
  std::vector<MetaTxnRequest> requests;
  for (const Hold& hold : state.holds) {
    const bool yields = short_of_room && &hold == &*oldest && hold.renewed.millis() + hold_idle_ms < now.millis();
    if (hold.until > now && !yields) continue;
    requests.push_back(release_hold(hold.name));
    requests.back().compares = {{Bytes{keep_prefix} + hold.name, hold.seen}};
  }
  return requests;
}

MetaTxnRequest postpone_hold(const Hold& hold, Duration by) {
  const uint64_t units = Timestamp::of(static_cast<uint64_t>(by / std::chrono::milliseconds{1}), 0).value;
  return {{{Bytes{keep_prefix} + hold.name, hold.seen}}, {put_hold(hold.name, {hold.renewed.value + units}, {hold.until.value + units})}, 0};
}

/// A hold's owner releases it without a compare.
bool gives_up_by_age(const MetaTxnRequest& request) {
  return !request.compares.empty() && std::ranges::any_of(request.ops, [](const env::MetaOp& op) {
    return op.value ? op.key == allowed_key : op.key.starts_with(keep_prefix);
  });
}

uint64_t lowest_gateway(const env::MetaRange& gateways, uint64_t otherwise) {
  uint64_t lowest = otherwise;
  for (const auto& entry : gateways.entries) lowest = std::min(lowest, codec::decode<uint64_t>(entry.value).value_or(0));
  return lowest;
}

std::optional<MetaTxnRequest> update_dropped(const DroppedEntry& entry, const std::vector<env::KeySpan>& cleared,
                                             uint64_t lowest_gateway, Timestamp now) {
  env::Dropped next = entry.what;
  for (const auto& span : cleared) next.spans = subtract(next.spans, span);
  const bool out_of_use = lowest_gateway >= next.schema_version || !DDB_KEEPS("H3.gateways");
  if (!next.at && out_of_use) next.at = now;
  if (next == entry.what) return std::nullopt;
  const auto value = next.spans.empty() ? std::nullopt : std::optional{codec::encode(next)};
  return MetaTxnRequest{{{entry.key, entry.seen}}, {{.key = entry.key, .value = value, .end = {}, .lease = {}}}, 0};
}

}  // namespace ddb::proto
