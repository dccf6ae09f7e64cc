// Stores runs and their manifest in two tables of LMDB. Errors: as WriteTxn's and ReadTxn's.
#pragma once

#include <span>

#include "lmdb/environment.hpp"
#include "runs/manifest.hpp"
#include "runs/run_builder.hpp"

namespace ddb::lmdb {

/// Zero: the store has no runs.
Result<uint64_t> read_generation(const ReadTxn& txn);
Result<runs::Manifest> read_manifest(const ReadTxn& txn);
/// The keys of the pieces that a flush has written and never published.
Result<std::vector<Bytes>> unpublished_pieces(const ReadTxn& txn);

/// The run's id must be above those of all stored ones.
Result<void> write_pieces(WriteTxn& txn, const runs::BuiltRun& built);
Result<void> erase_pieces(WriteTxn& txn, std::span<const Bytes> keys);
Result<void> write_change(WriteTxn& txn, const runs::ManifestChange& change);

}  // namespace ddb::lmdb
