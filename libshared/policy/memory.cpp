#include "policy/memory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string_view>

#include "base/field_list.hpp"
#include "codec/crc.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::policy {

namespace {

constexpr std::string_view cut_prefix = "upkeep/cut/";
constexpr std::string_view lead_prefix = "upkeep/lead/";
constexpr std::string_view move_prefix = "upkeep/move/";
constexpr std::string_view uneven_prefix = "upkeep/uneven/";
constexpr std::string_view silent_prefix = "upkeep/silent/";
constexpr std::string_view failed_prefix = "upkeep/failed/";
constexpr std::string_view readers_prefix = "upkeep/readers/";
constexpr std::string_view trial_prefix = "upkeep/trial/";
constexpr std::string_view moving_prefix = "upkeep/moving/";
constexpr Duration day = std::chrono::hours{24};

/// Names in the metadata are shorter than some keys.
constexpr size_t named_bytes_max = 240;
constexpr char shortened = '~';

/// Of a key that its name has only the first part of, and a checksum.
struct LongCut {
  Cut cut;
  Bytes key;

  static constexpr auto fields() { return FieldList<&LongCut::cut, &LongCut::key>{}; }
};

std::string name_in_meta(const Bytes& key) {
  if (key.size() <= named_bytes_max) return to_hex(key);
  return fmt::format("{}{}{:016x}", to_hex(BytesView{key}.substr(0, named_bytes_max - 10)), shortened, codec::crc64(key));
}
template <class Tag>
std::string name_in_meta(Id<Tag> id) {
  return proto::meta_id(id.value);
}

bool read_name(std::string_view text, Bytes& key) {
  for (; text.size() >= 2; text.remove_prefix(2)) {
    unsigned byte = 0;
    if (std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2) return false;
    key.push_back(static_cast<char>(byte));
  }
  return text.empty();
}
template <class Tag>
bool read_name(std::string_view text, Id<Tag>& id) {
  return std::from_chars(text.data(), text.data() + text.size(), id.value).ptr == text.data() + text.size() && id;
}

template <class Key, class What>
Bytes value_in_meta(const Key&, const What& what) {
  return codec::encode(what);
}
Bytes value_in_meta(const Bytes& key, const Cut& cut) {
  return key.size() <= named_bytes_max ? codec::encode(cut) : codec::encode(LongCut{cut, key});
}

void take_long(const env::MetaEntry& entry, std::map<Bytes, Cut>& into) {
  if (!entry.key.starts_with(cut_prefix) || !entry.key.contains(shortened)) return;
  if (auto cut = codec::decode<LongCut>(entry.value)) into[std::move(cut->key)] = cut->cut;
}

template <class Key, class What>
void take(const env::MetaEntry& entry, std::string_view prefix, std::map<Key, What>& into) {
  if (!entry.key.starts_with(prefix)) return;
  Key key;
  const auto what = codec::decode<What>(entry.value);
  if (what && read_name(std::string_view{entry.key}.substr(prefix.size()), key)) into[key] = *what;
}

template <class Key, class What>
void compare(std::string_view prefix, const std::map<Key, What>& from, const std::map<Key, What>& to,
             std::vector<env::MetaOp>& ops) {
  const auto name = [&](const Key& key) { return Bytes{prefix} + name_in_meta(key); };
  // Side by side: there may be a cut for each of very many ranges.
  auto old = from.begin();
  const auto drop = [&] { ops.push_back({name(old->first), std::nullopt, {}, {}}); };
  for (const auto& [key, what] : to) {
    for (; old != from.end() && old->first < key; ++old) drop();
    const bool known = old != from.end() && old->first == key;
    if (!known || old->second != what) ops.push_back({name(key), value_in_meta(key, what), {}, {}});
    if (known) ++old;
  }
  for (; old != from.end(); ++old) drop();
}

}  // namespace

Memory read_memory(const env::MetaRange& entries) {
  Memory memory;
  memory.backlog = read_backlog(entries);
  for (const auto& entry : entries.entries) {
    take(entry, cut_prefix, memory.cuts);
    take_long(entry, memory.cuts);
    take(entry, lead_prefix, memory.leads);
    take(entry, move_prefix, memory.moves);
    take(entry, uneven_prefix, memory.uneven);
    take(entry, silent_prefix, memory.silent);
    take(entry, failed_prefix, memory.failed);
    take(entry, readers_prefix, memory.readers);
    take(entry, trial_prefix, memory.trials);
    take(entry, moving_prefix, memory.moving);
  }
  return memory;
}

std::vector<env::MetaOp> changes_of(const Memory& from, const Memory& to) {
  std::vector<env::MetaOp> ops;
  compare(cut_prefix, from.cuts, to.cuts, ops);
  compare(lead_prefix, from.leads, to.leads, ops);
  compare(move_prefix, from.moves, to.moves, ops);
  compare(uneven_prefix, from.uneven, to.uneven, ops);
  compare(silent_prefix, from.silent, to.silent, ops);
  compare(failed_prefix, from.failed, to.failed, ops);
  compare(readers_prefix, from.readers, to.readers, ops);
  compare(trial_prefix, from.trials, to.trials, ops);
  compare(moving_prefix, from.moving, to.moving, ops);
  if (from.backlog != to.backlog)
    ops.push_back({backlog_key, to.backlog.copies == 0 ? std::nullopt : std::optional{codec::encode(to.backlog)}, {}, {}});
  return ops;
}

void forget_old(Memory& memory, Timestamp now) {
  std::erase_if(memory.cuts,
                [&](const auto& entry) { return entry.second.merged && time_since(entry.second.merged, now) > day; });
  for (auto* moves : {&memory.leads, &memory.moves}) {
    std::erase_if(*moves, [&](const auto& entry) { return time_since(entry.second.last, now) > day; });
  }
  std::erase_if(memory.failed, [&](const auto& entry) { return time_since(entry.second.last, now) > day; });
  std::erase_if(memory.readers, [&](const auto& entry) { return time_since(entry.second.needed, now) > day; });
  std::erase_if(memory.moving, [&](const auto& entry) { return time_since(entry.second, now) > day; });
  // A failed trial outlasts its ban, so that the next ban is no shorter.
  std::erase_if(memory.trials, [&](const auto& entry) { return time_since(entry.second.made, now) > 2 * day; });
}

Duration hold_of(uint32_t times) {
  Duration hold = std::chrono::minutes{10};
  for (uint32_t i = 1; i < times && hold < day; ++i) hold *= 2;
  return std::min(hold, day);
}

}  // namespace ddb::policy
