// Tables, and messages of logical replication about them, for the unit tests and the fuzzer.
#pragma once

#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "move/table.hpp"

namespace ddb::move::example {

inline const std::vector<Table> tables{
    {"public.item", "item", {{"id", "integer", 23, 23}, {"name", "text", 25, 25}}, 1, {"twice"}, {{1, "public.item"}}},
    {"public.log", "log", {{"id", "integer", 23, 23}, {"name", "json", 114, 114}}, 0, {}, {{2, "public.log_1"}}}};
inline const Table &item = tables[0], &keyless = tables[1];

inline Bytes number(uint64_t value, int size) {
  Bytes out;
  while (size-- > 0) out += static_cast<char>(value >> 8 * size);
  return out;
}

inline Bytes wal_data(char kind, const Bytes& body) { return 'w' + Bytes(24, '\0') + kind + body; }
inline Bytes keepalive(uint64_t sent) { return 'k' + number(sent, 8) + Bytes(9, '\0'); }
inline Bytes begin_at(uint64_t commit) { return wal_data('B', number(commit, 8) + Bytes(12, '\0')); }
inline Bytes commit_until(uint64_t end) { return wal_data('C', Bytes(9, '\0') + number(end, 8) + Bytes(8, '\0')); }

inline Bytes column(const Bytes& name, uint32_t type, bool identifies) {
  return number(identifies ? 1 : 0, 1) + name + '\0' + number(type, 4) + number(0, 4);
}
inline Bytes relation(uint32_t oid, const Bytes& first, const Bytes& second) {
  return wal_data('R', number(oid, 4) + Bytes{"s\0t\0d", 5} + number(2, 2) + first + second);
}
/// The key comes second in the stream.
inline const Bytes item_relation = relation(1, column("name", 25, false), column("id", 23, true));
inline const Bytes keyless_relation = relation(2, column("name", 114, true), column("id", 23, true));

/// The values "n" and "u" stand for NULL and for an unchanged one.
inline Bytes tuple(char kind, const Bytes& name, const Bytes& id) {
  const auto value = [](const Bytes& text) { return text == "n" || text == "u" ? text : 't' + number(text.size(), 4) + text; };
  return kind + number(2, 2) + value(name) + value(id);
}
inline Bytes change(char kind, uint32_t oid, const Bytes& tuples) { return wal_data(kind, number(oid, 4) + tuples); }
inline Bytes truncation(uint32_t oid) { return wal_data('T', number(1, 4) + '\0' + number(oid, 4)); }

}  // namespace ddb::move::example
