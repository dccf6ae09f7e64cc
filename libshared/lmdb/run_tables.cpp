#include "lmdb/run_tables.hpp"

#include "base/rule.hpp"

namespace ddb::lmdb {

namespace {

std::unexpected<Error> damaged_manifest() {
  return fail(Code::bad_data, "the state's list of its runs is damaged", rebuild_hint);
}

}  // namespace

Result<uint64_t> read_generation(const ReadTxn& txn) {
  if (txn.tree(Environment::manifest_table()).root == no_page) return 0;
  const auto head = txn.get(Environment::manifest_table(), runs::manifest_head_key);
  if (!head) return std::unexpected(head.error());
  const auto generation = runs::decode_generation(head->value_or(BytesView{}));
  if (!generation) return damaged_manifest();
  return *generation;
}

Result<runs::Manifest> read_manifest(const ReadTxn& txn) {
  std::vector<env::KeyValue> rows;
  PageCursor at = txn.cursor(Environment::manifest_table());
  for (bool on = at.first(); on; on = at.next()) rows.push_back({Bytes{at.key()}, Bytes{at.value()}});
  if (at.damaged() != 0) return damaged_page(at.damaged());
  auto manifest = runs::decode_manifest(rows);
  if (!manifest) return damaged_manifest();
  return *std::move(manifest);
}

Result<std::vector<Bytes>> unpublished_pieces(const ReadTxn& txn) {
  const auto generation = read_generation(txn);
  if (!generation) return std::unexpected(generation.error());
  std::vector<Bytes> keys;
  PageCursor at = txn.cursor(Environment::piece_table());
  at.verify(LongValues::nothing);
  for (bool on = at.seek(runs::piece_key({.run = *generation})); on && DDB_KEEPS("LS2.discard"); on = at.next())
    keys.emplace_back(at.key());
  if (at.damaged() != 0) return damaged_page(at.damaged());
  return keys;
}

Result<void> write_pieces(WriteTxn& txn, const runs::BuiltRun& built) {
  const runs::Run& run = built.run;
  for (uint32_t number = 0; number < run.pieces(); ++number) {
    const BytesView piece = BytesView{built.bytes}.substr(size_t{number} * run.piece_bytes, run.piece_bytes);
    if (auto done = txn.append(Environment::piece_table(), runs::piece_key({run.id, number}), piece); !done) return done;
  }
  return {};
}

Result<void> erase_pieces(WriteTxn& txn, std::span<const Bytes> keys) {
  for (const Bytes& key : keys)
    if (auto done = txn.erase(Environment::piece_table(), key); !done) return done;
  return {};
}

Result<void> write_change(WriteTxn& txn, const runs::ManifestChange& change) {
  for (const Bytes& key : change.erased_rows)
    if (auto done = txn.erase(Environment::manifest_table(), key); !done) return done;
  for (const env::KeyValue& row : change.put_rows)
    if (auto done = txn.put(Environment::manifest_table(), row.key, row.value); !done) return done;
  return erase_pieces(txn, change.freed_pieces);
}

}  // namespace ddb::lmdb
