#include "lmdb/run_loader.hpp"

#include "lmdb/run_tables.hpp"

namespace ddb::lmdb {

Result<void> RunLoader::put(BytesView key, BytesView value) {
  const bool goes_back = builder_ && key < builder_->last_key();
  if (goes_back || (builder_ && builder_->is_full())) {
    if (auto done = end_run(); !done) return done;
  }
  if (goes_back) layer_ = draft_.new_id();
  if (!builder_) builder_.emplace(draft_.new_id(), runs::Sizes{});
  builder_->add({key, value});
  return {};
}

Result<void> RunLoader::end_run() {
  if (!builder_) return {};
  const runs::BuiltRun built = std::move(*builder_).finish();
  builder_.reset();
  draft_.add(layer_, built);
  auto txn = WriteTxn::begin(env_);
  if (!txn) return std::unexpected(txn.error());
  auto done = write_pieces(*txn, built);
  return done ? txn->commit(Durability::late) : done;
}

Result<void> RunLoader::finish() {
  if (auto done = end_run(); !done) return done;
  auto txn = WriteTxn::begin(env_);
  if (!txn) return std::unexpected(txn.error());
  auto done = write_change(*txn, runs::change_between({}, *draft_.next_generation()));
  return done ? txn->commit(Durability::late) : done;
}

}  // namespace ddb::lmdb
