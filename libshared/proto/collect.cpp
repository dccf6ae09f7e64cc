#include "proto/collect.hpp"

#include <algorithm>
#include <charconv>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "proto/journal.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::proto {

namespace {

constexpr const char* allowed_key = "collect/allowed";
constexpr const char* guard_key = "collect/guard";
constexpr BytesView reader_prefix = "collect/reader/";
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

Result<void> read_timestamp(const env::MetaEntry& entry, CollectState& state) {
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

Result<CollectState> read_collect_state(const env::MetaRange& range) {
  CollectState state;
  for (const auto& entry : range.entries) {
    const bool known = entry.key == allowed_key || entry.key == guard_key || entry.key.starts_with(reader_prefix);
    if (entry.key.starts_with(env::dropped_prefix)) read_dropped(entry, state);
    if (entry.key.starts_with(keep_prefix)) state.holds.push_back(read_hold(entry));
    if (!known) continue;  // or a newer program's
    if (auto read = read_timestamp(entry, state); !read) return std::unexpected(read.error());
  }
  return state;
}

std::optional<Raise> raise_allowed(const CollectState& state, Timestamp to) {
  if (DDB_KEEPS("F3.protected")) to = std::min(to, state.lowest_reader);
  if (to <= state.allowed) return std::nullopt;
  MetaTxnRequest request;
  request.compares = {{allowed_key, state.allowed_seen}};
  if (DDB_KEEPS("H2.guard")) request.compares.push_back({guard_key, state.guard_seen});
  request.ops = {put(allowed_key, to)};
  // J17: nobody asks when definitions changed once the rows of that time are gone.
  if (const Timestamp start = journal_start(to)) request.ops.push_back({journal_prefix, std::nullopt, journal_key(start), {}});
  return Raise{to, std::move(request)};
}

std::optional<MetaTxnRequest> protect_reader(const CollectState& state, Timestamp ts, LeaseId lease) {
  if (DDB_KEEPS("H2") && ts < state.allowed) return std::nullopt;
  MetaTxnRequest request;
  if (DDB_KEEPS("H2.allowed")) request.compares = {{allowed_key, state.allowed_seen}};
  request.ops = {put(guard_key, ts), put(Bytes{reader_prefix} + meta_id(lease.value), ts, lease)};
  return request;
}

std::optional<MetaTxnRequest> place_hold(const CollectState& state, BytesView name, Timestamp ts, Timestamp now, Duration time) {
  auto request = protect_reader(state, ts, {});
  if (!request) return std::nullopt;
  const Timestamp until = Timestamp::of(now.millis() + static_cast<uint64_t>(time / std::chrono::milliseconds{1}), 0);
  request->ops.back().key = Bytes{reader_prefix}.append(name);
  request->ops.push_back(put_hold(name, now, until));
  return request;
}

MetaTxnRequest release_hold(BytesView name) {
  MetaTxnRequest request;
  for (const BytesView prefix : {reader_prefix, keep_prefix})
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
