#include "backup/markers.hpp"

#include <utility>

#include "backup/scan.hpp"
#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "env/span.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/named_txn.hpp"

namespace ddb::backup {

namespace {

/// A draft's marker is named after ids of its own cluster, and is of no use after its commit.
std::optional<sql::TxnName> clients_name(BytesView key) {
  auto name = sql::name_of_marker(key);
  if (name && name->name.starts_with(sql::DraftTicket::name_of("draft/"))) name.reset();
  return name;
}

}  // namespace

env::KeySpan span_of_markers() {
  env::KeySpan span;
  codec::append_key_prefix(span.start, codec::system_table, codec::transaction_names);
  codec::append_key_prefix(span.end, codec::system_table, codec::transaction_names + 1);
  return span;
}

void Markers::add_database(uint64_t saved, uint64_t number) {
  if (!has_them_ || saved != number) databases_[saved] = number;
}

Result<void> Markers::add(const Record& record) {
  auto name = clients_name(record.key);
  if (!name || (name->database ? !databases_.contains(*name->database) : has_them_)) return {};
  if (name->database) name->database = databases_.at(*name->database);
  Record renumbered = record;
  renumbered.key = sql::outcome_key(*name);
  Bytes order = renumbered.key;
  codec::append_key_part(order, -static_cast<int64_t>(record.ts.value));
  return sorter_.add(order, codec::encode(renumbered));
}

Result<void> Markers::write(Connection& connection, SortedLoad& load) {
  const auto now = connection.kv().now();
  if (!now) return std::unexpected(now.error());
  const auto erase = [&](env::KeyValue& pair) {
    return clients_name(pair.key) ? load.add(std::move(pair.key), std::nullopt, false) : Result<void>{};
  };
  if (auto erased = whole_ ? scan_keys(connection, span_of_markers(), *now, erase) : Result<void>{}; !erased) return erased;
  for (Bytes last;;) {
    const auto pair = sorter_.next();
    if (!pair) return std::unexpected(pair.error());
    if (!*pair) return load.finish();
    auto record = codec::decode<Record>((*pair)->value);
    if (!record) return std::unexpected(record.error());
    if (record->key == std::exchange(last, record->key) || !record->value) continue;
    if (!whole_ && sql::is_echo(*record->value)) continue;  // it could replace a shared marker of this cluster
    if (auto added = load.add(std::move(record->key), std::move(record->value), false); !added) return added;
  }
}

}  // namespace ddb::backup
