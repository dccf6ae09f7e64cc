#include "move/pgoutput.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace ddb::move {

/// After a read beyond the end or a failed expectation, all reads give zeros and empty texts.
class PgoutputDecoder::Reader {
 public:
  explicit Reader(BytesView bytes) : rest_{bytes} {}

  bool ok() const { return ok_; }
  size_t left() const { return rest_.size(); }
  bool expect(bool condition) { return ok_ = ok_ && condition; }

  BytesView bytes(size_t size) { return expect(size <= left()) ? std::exchange(rest_, rest_.substr(size)).substr(0, size) : ""; }
  uint64_t number(size_t size) {
    uint64_t value = 0;
    for (const char c : bytes(size)) value = value << 8 | static_cast<uint8_t>(c);
    return value;
  }
  char letter() { return static_cast<char>(number(1)); }
  BytesView name() {
    const BytesView text = bytes(rest_.find('\0'));
    bytes(1);
    return text;
  }

 private:
  BytesView rest_;
  bool ok_ = true;
};

PgoutputDecoder::PgoutputDecoder(std::span<const Table> tables) {
  for (const Table& table : tables)
    for (const Leaf& leaf : table.leaves) relations_[leaf.oid] = {&table, leaf.name};
}

PgoutputDecoder PgoutputDecoder::without_changes() {
  PgoutputDecoder decoder{std::span<const Table>{}};
  decoder.skips_changes_ = true;
  return decoder;
}

Result<Event> PgoutputDecoder::decode(BytesView message) {
  Reader in{message};
  Result<Event> event;
  if (const char kind = in.letter(); kind == 'k') {
    const Position sent = in.number(8);
    in.bytes(9);  // the clock, and the wish for a reply
    if (!in_transaction_) event = Reached{sent};
  } else if (in.expect(kind == 'w')) {
    in.bytes(24);  // two positions and the clock
    event = decode_data(in);
  }
  if (!in.expect(!event || in.left() == 0))
    return fail(Code::bad_data, "PostgreSQL has sent a malformed replication message: " + to_hex(message.substr(0, 32)));
  return event;
}

Result<Event> PgoutputDecoder::decode_data(Reader& in) {
  constexpr uint64_t year_2000_us = 946'684'800'000'000;
  const char kind = in.letter();
  if (skips_changes_ && kind != 'B' && kind != 'C') return in.bytes(in.left()), Event{};
  switch (kind) {
    case 'B': {
      in.expect(!std::exchange(in_transaction_, true));
      const Position commit = in.number(8);
      const std::chrono::microseconds time{static_cast<int64_t>(in.number(8) + year_2000_us)};
      in.bytes(4);  // xid
      return Begin{commit, time};
    }
    case 'C': {
      in.expect(std::exchange(in_transaction_, false));
      in.bytes(9);  // flags, and where the commit record starts
      const Position end = in.number(8);
      in.bytes(8);  // time
      return Reached{end};
    }
    case 'R': return describe(in);
    case 'I':
    case 'U':
    case 'D': return decode_change(kind, in);
    case 'T': return decode_truncate(in);
    default:
      in.expect(kind == 'O' || kind == 'Y');  // names of origins and types
      in.bytes(in.left());
      return Event{};
  }
}

/// Further columns are ignored: they are generated, or were added and must be dropped before the move can end (MV5).
Result<Event> PgoutputDecoder::describe(Reader& in) {
  const auto found = relations_.find(in.number(4));
  const BytesView schema = in.name(), name = in.name();
  const auto changed = [&](std::string_view how) {
    return fail(Code::refused, fmt::format("the schema has changed since the copy: table {}.{} {}", schema, name, how),
                "run ddb-move clean, and copy into a new database");
  };
  if (found == relations_.end()) return changed("is new");
  const Table& table = *found->second.table;
  std::vector<std::optional<size_t>> positions;
  std::vector<bool> seen(table.columns.size());
  in.bytes(1);  // the kind of replica identity
  for (uint64_t count = in.number(2); count > 0 && in.ok(); --count) {
    const bool identifies = (in.number(1) & 1) != 0;
    const auto at = positions.emplace_back(table.position(in.name()));
    const uint64_t type = in.number(4);
    in.bytes(4);  // its modifier
    if (!at) continue;
    if (type != table.columns[*at].type_oid) return changed("has another type in column " + table.columns[*at].name);
    if (*at < table.identity_size() && !identifies) return changed("has another replica identity");
    seen[*at] = true;
  }
  for (size_t at = 0; at < seen.size(); ++at)
    if (!seen[at]) return changed("has lost column " + table.columns[at].name);
  found->second.positions = std::move(positions);
  return Event{};
}

Event PgoutputDecoder::decode_change(char kind, Reader& in) {
  const Relation* const relation = take_relation(in);
  if (relation == nullptr) return {};
  const size_t identity_size = relation->table->identity_size();
  Change change{.table = relation->table};
  char tuple = in.letter();
  size_t old_size = 0;  // so many leading columns of the old row are known
  if (kind != 'I' && (tuple == 'K' || tuple == 'O')) {
    change.identity = take_row(*relation, in, change.unchanged);
    in.expect(change.unchanged.empty());
    old_size = tuple == 'O' ? change.identity->size() : identity_size;
    if (kind == 'U') tuple = in.letter();
  }
  if (!in.expect(kind == 'D' ? old_size > 0 : tuple == 'N')) return {};
  if (kind != 'D') change.row = take_row(*relation, in, change.unchanged);

  for (const size_t at : std::exchange(change.unchanged, {})) {
    if (at < old_size) (*change.row)[at] = (*change.identity)[at];
    else if (in.expect(kind == 'U' && at >= identity_size)) change.unchanged.push_back(at);
  }
  if (change.identity) change.identity->resize(identity_size);
  else if (kind == 'U') change.identity.emplace(change.row->begin(), change.row->begin() + identity_size);
  return change;
}

Event PgoutputDecoder::decode_truncate(Reader& in) {
  Truncate truncate;
  uint64_t count = in.number(4);
  in.bytes(1);  // CASCADE, whose tables are listed, and RESTART IDENTITY
  for (in.expect(in_transaction_); count > 0 && in.ok(); --count)
    if (const Relation* const relation = take_relation(in)) truncate.relations.push_back({relation->table, relation->name});
  return truncate;
}

const PgoutputDecoder::Relation* PgoutputDecoder::take_relation(Reader& in) {
  const auto found = relations_.find(in.number(4));
  return in.expect(in_transaction_ && found != relations_.end() && !found->second.positions.empty()) ? &found->second : nullptr;
}

Row PgoutputDecoder::take_row(const Relation& relation, Reader& in, std::vector<size_t>& unchanged) {
  Row row(relation.table->columns.size());
  in.expect(in.number(2) == relation.positions.size());
  for (const auto& at : relation.positions) {
    const char form = in.letter();
    const BytesView text = form == 't' ? in.bytes(in.number(4)) : "";
    if (!in.expect(form == 't' || form == 'n' || form == 'u') || !at) continue;
    if (form == 't') row[*at] = text;
    if (form == 'u') unchanged.push_back(*at);
  }
  return row;
}

Bytes standby_status(Position position) {
  Bytes lsn;
  for (int shift = 56; shift >= 0; shift -= 8) lsn += static_cast<char>(position >> shift);
  return 'r' + lsn + lsn + lsn + Bytes(9, '\0');  // written, flushed, applied; no clock, and no wish for a reply
}

std::string lsn_text(Position position) { return fmt::format("{:X}/{:X}", position >> 32, position & UINT32_MAX); }

}  // namespace ddb::move
