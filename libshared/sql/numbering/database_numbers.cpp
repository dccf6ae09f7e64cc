#include "sql/numbering/database_numbers.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t database_numbers = 4;  // of codec::system_table. On disk: never change
constexpr std::string_view setting_prefix = "setting/";
constexpr std::string_view setting_copy_prefix = "setting_copy/";
constexpr int publish_attempts_max = 10;  // against others who copy the same

std::unexpected<Error> damaged_number(std::string_view name) {
  return fail(Code::bad_data, "the database's " + std::string{name} + " is damaged", "set it again");
}

Bytes numbers_of_database(uint64_t database) {
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, database_numbers);
  codec::append_key_part(key, static_cast<int64_t>(database));
  return key;
}

}  // namespace

struct DatabaseNumbers::Setting {
  int64_t number = 0;
  Revision revision{};
  Based direct{};  // the base

  /// The number that counts, given the value of the key.
  Result<int64_t> with(const std::optional<Bytes>& stored, std::string_view name) const {
    if (!stored) return direct.number;
    const auto set = codec::decode<Based>(*stored);
    if (!set) return damaged_number(name);
    return set->base == direct.base ? set->number : direct.number;
  }
};

bool DatabaseNumbers::has(const PragmaHead& pragma) { return std::ranges::count(names, pragma.name) > 0; }

env::KeySpan DatabaseNumbers::span(uint64_t database) {
  return {numbers_of_database(database), numbers_of_database(database + 1)};
}

env::KeySpan DatabaseNumbers::span() { return {numbers_of_database(0), numbers_of_database(INT64_MAX)}; }

Result<DatabaseNumbers::Stored> DatabaseNumbers::decode(BytesView key, BytesView value) {
  uint64_t table = 0, kind = 0;
  if (auto taken = codec::take_key_prefix(key, table, kind); !taken) return std::unexpected(taken.error());
  const codec::Value database = codec::take_key_part(key).value_or(codec::Value{});
  const codec::Value name = codec::take_key_part(key).value_or(codec::Value{});
  const auto set = codec::decode<Based>(value);
  if (!set || !std::holds_alternative<int64_t>(database) || !std::holds_alternative<std::string>(name))
    return damaged_number("user_version or application_id");
  return Stored{static_cast<uint64_t>(std::get<int64_t>(database)), std::get<std::string>(name), *set};
}

Result<DatabaseNumbers::Based> DatabaseNumbers::base(std::string_view name) {
  const auto known = setting(name);
  return known ? Result<Based>{known->direct} : std::unexpected(known.error());
}

Bytes DatabaseNumbers::key(std::string_view name) const {
  Bytes key = numbers_of_database(database_);
  codec::append_key_part(key, name);
  return key;
}

/// One read, so that both entries are of one revision.
Result<DatabaseNumbers::Setting> DatabaseNumbers::setting(std::string_view name) {
  const auto range = meta_.range(setting_prefix, prefix_end(setting_copy_prefix));
  if (!range) return std::unexpected(range.error());
  const auto find = [&](std::string_view prefix) {
    return std::ranges::find(range->entries, Bytes{prefix}.append(name), &env::MetaEntry::key);
  };
  const auto entry = find(setting_prefix), copy = find(setting_copy_prefix);
  if (entry == range->entries.end()) return Setting{};
  const auto number = codec::decode<int64_t>(entry->value);
  if (!number) return fail(Code::bad_data, "metadata key " + entry->key + " does not hold what it should");
  if (copy == range->entries.end() || copy->mod_revision != entry->mod_revision)
    return Setting{*number, entry->mod_revision, {*number, entry->mod_revision}};
  const auto direct = codec::decode<Based>(copy->value);
  if (!direct) return damaged_number(name);
  return Setting{*number, entry->mod_revision, *direct};
}

Result<DatabaseNumbers::Value> DatabaseNumbers::get(std::string_view name, Reader& reader, bool locks, bool alone) {
  const Bytes at = key(name);
  const auto get_locked = [&]() -> Result<std::optional<Bytes>> {
    auto values = reader.get_locked({&at, 1}, {env::LockMode::update, env::LockMode::update});
    if (!values) return std::unexpected(values.error());
    return std::move(values->front());
  };
  const auto stored = locks ? get_locked() : alone ? reader.get_now(at) : reader.get(at);
  if (!stored) return std::unexpected(stored.error());
  const auto known = setting(name);
  if (!known) return std::unexpected(known.error());
  const auto number = known->with(*stored, name);
  if (!number) return std::unexpected(number.error());
  return Value{*number, *number == known->number || reader.own().find(at) != nullptr};
}

Result<void> DatabaseNumbers::set(std::string_view name, int64_t number, Reader& reader, WriteBuffer& buffer) {
  const Bytes at = key(name);
  if (auto locked = reader.get_locked({&at, 1}, {env::LockMode::update, env::LockMode::update}); !locked)
    return std::unexpected(locked.error());
  const auto known = setting(name);
  if (!known) return std::unexpected(known.error());
  buffer.put(at, codec::encode(Based{number, known->direct.base}));
  return {};
}

/// The key is read after the revision that the copy replaces, so an older number never overwrites a newer one.
Result<void> DatabaseNumbers::publish(std::string_view name) {
  const Bytes at = key(name), entry = Bytes{setting_prefix}.append(name);
  return with_attempts(publish_attempts_max, [&](int) -> Attempted<> {
    const auto known = setting(name);
    if (!known) return std::unexpected(known.error());
    const auto txn = kv_.begin({});
    if (!txn) return std::unexpected(txn.error());
    const auto stored = (*txn)->get({&at, 1});
    if (!stored) return std::unexpected(stored.error());
    const auto number = known->with(stored->front(), name);
    if (!number) return std::unexpected(number.error());
    if (*number == known->number) return {};
    const auto copied = meta_.txn(
        {{entry, known->revision}},
        {{.key = entry, .value = codec::encode(*number), .end = {}, .lease = {}},
         {.key = Bytes{setting_copy_prefix}.append(name), .value = codec::encode(known->direct), .end = {}, .lease = {}}});
    if (!copied) return std::unexpected(copied.error());
    if (copied->succeeded) return {};
    return TryAgain{{Code::try_again, std::string{name} + " keeps changing", "try again", {}}};
  });
}

}  // namespace ddb::sql
