#include "sql/catalog/definition_locks.hpp"

#include <algorithm>
#include <chrono>

#include "codec/key.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::sql {

namespace {

constexpr Duration queue_wait_max = std::chrono::seconds{5};

/// The last part of [schema.]name, which begins at this token.
std::string name_at(const ParsedStatement& s, size_t token) {
  if (s.is(token, "IF") && s.is(token + 1, "EXISTS")) token += 2;
  if (s.symbol(token + 1, ".")) token += 2;
  return token < s.tokens.size() ? s.name(token) : std::string{};
}

}  // namespace

Bytes definition_key(uint64_t object) {
  Bytes key;
  codec::append_key_prefix(key, object, 0);
  return key;
}

bool is_definition_key(BytesView key) {
  uint64_t table = 0, index = 0;
  return codec::take_key_prefix(key, table, index) && table != codec::system_table && index == 0 && key.empty();
}

env::LockMode mode_outside_transaction(const ParsedStatement& s) {
  return s.head.kind == StatementKind::alter && !parse_add_primary_key(s.text) ? env::LockMode::no_key_update
                                                                               : env::LockMode::key_share;
}

uint64_t object_changed_by(const ParsedStatement& s, const Schema& schema) {
  if (s.head.kind == StatementKind::create) return s.head.on_table.empty() ? 0 : schema.relation_id(s.own_name(s.head.on_table));
  const std::string name = name_at(s, s.is(0, "REINDEX") ? 1 : 2);
  if (name.empty()) return 0;
  if (!s.is(1, "TRIGGER")) {  // only triggers have names of their own
    const Table* const table = schema.find_table_of_index(name);
    return table == nullptr ? schema.relation_id(name) : table->id;
  }
  const auto trigger = stored_trigger(schema, schema.trigger_id(name));
  return trigger ? schema.relation_id(trigger->table) : 0;
}

bool is_redefined(uint64_t object, const Schema& before, const Schema& now) {
  const auto was = before.tables.find(object);
  if (was == before.tables.end())
    return before.objects().contains(object) &&
           (!now.objects().contains(object) || now.objects().at(object) != before.objects().at(object));
  const auto is = now.tables.find(object);
  return is == now.tables.end() || is->second.version != was->second.version ||
         !has_same_triggers_and_policies(before, now, was->second.name);
}

std::unique_ptr<env::KvTxn> queue_for_schema(env::Kv& kv) {
  auto txn = kv.begin({});
  if (!txn) return nullptr;
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, codec::schema_queue);
  (*txn)->lock_timeout(queue_wait_max);
  (void)(*txn)->lock({&key, 1}, definition_lock(env::LockMode::update));
  return *std::move(txn);
}

}  // namespace ddb::sql
