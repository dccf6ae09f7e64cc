#include "backup/markers.hpp"

#include <utility>

#include "backup/scan.hpp"
#include "backup/sorted_load.hpp"
#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "env/span.hpp"
#include "sql/catalog/drafts.hpp"

namespace ddb::backup {

namespace {

/// A draft's marker is named after ids of its own cluster, and is of no use after its commit.
bool is_clients_marker(BytesView key) {
  uint64_t table = 0, kind = 0;
  if (!codec::take_key_prefix(key, table, kind) || table != codec::system_table || kind != codec::transaction_names) return false;
  const auto part = codec::take_key_part(key);
  const auto* const name = part ? std::get_if<std::string>(&*part) : nullptr;
  return name != nullptr && !name->starts_with(sql::DraftTicket::name_of("draft/"));
}

}  // namespace

env::KeySpan span_of_markers() {
  env::KeySpan span;
  codec::append_key_prefix(span.start, codec::system_table, codec::transaction_names);
  codec::append_key_prefix(span.end, codec::system_table, codec::transaction_names + 1);
  return span;
}

Result<void> Markers::add(const Record& record) {
  if (!is_clients_marker(record.key)) return {};
  Bytes order = record.key;
  codec::append_key_part(order, -static_cast<int64_t>(record.ts.value));
  return sorter_.add(order, codec::encode(record));
}

Result<void> Markers::write(Connection& connection, bool alone) {
  SortedLoad load{connection.kv()};
  const auto now = connection.kv().now();
  if (!now) return std::unexpected(now.error());
  const auto erase = [&](env::KeyValue& pair) {
    return is_clients_marker(pair.key) ? load.add(std::move(pair.key), std::nullopt, false) : Result<void>{};
  };
  if (auto erased = alone ? scan_keys(connection, span_of_markers(), *now, erase) : Result<void>{}; !erased) return erased;
  for (Bytes last;;) {
    const auto pair = sorter_.next();
    if (!pair) return std::unexpected(pair.error());
    if (!*pair) return load.finish();
    auto record = codec::decode<Record>((*pair)->value);
    if (!record) return std::unexpected(record.error());
    if (record->key == std::exchange(last, record->key) || !record->value) continue;
    if (auto added = load.add(std::move(record->key), std::move(record->value), false); !added) return added;
  }
}

}  // namespace ddb::backup
