// A moment, which is a timestamp and a revision (J8), and the ways to read the definitions of databases.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/connection.hpp"
#include "backup/format.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// The metadata as one database sees it; number zero is the main one.
class MetaOfDatabase {
 public:
  MetaOfDatabase(env::Meta& meta, uint64_t number);
  env::Meta& get() const { return own_ ? *own_ : meta_; }

 private:
  env::Meta& meta_;
  std::unique_ptr<env::Meta> own_;
};

/// The name that a database's key has in the cluster's metadata.
Bytes key_in_cluster(uint64_t database, BytesView key);

/// Of a database that exists; zero for the empty name, and for names of the main one. not_found: there is none.
Result<uint64_t> database_number(env::Meta& meta, const std::string& name);

struct Moment {
  Timestamp at;
  Revision recovered;               // of the last time that ranges went on without their quorum (J10); zero: never
  std::unique_ptr<env::KvTxn> pin;  // Connection::pin()
  Revision revision{};              // of the metadata
};

/// Refuses all writes and leases, unless a derived class overrides them.
class ReadOnlyMeta : public env::Meta {
 public:
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare>, std::vector<env::MetaOp>) override { return read_only(); }
  Result<LeaseId> grant(uint64_t) override { return read_only(); }
  Result<void> keep_alive(LeaseId) override { return read_only(); }
  Result<void> revoke(LeaseId) override { return read_only(); }

 private:
  static std::unexpected<Error> read_only() { return fail(Code::internal, "the metadata of a backup cannot be written"); }
};

/// Saved metadata, for code that reads the oracle's. Borrows it.
class MetadataView final : public ReadOnlyMeta {
 public:
  explicit MetadataView(const Metadata& metadata) : metadata_{metadata} {}
  Result<env::MetaRange> range(BytesView key, BytesView end) override;

 private:
  const Metadata& metadata_;
};

struct DatabaseSchema {
  std::string name;  // empty: the main one
  uint64_t number = 0;
  sql::Schema schema;
};
/// The main one first. `reduce` may remove from each what the caller does not need, before the next is read.
/// Errors: as sql::SchemaStore::load().
Result<std::vector<DatabaseSchema>> read_schemas(env::Meta& meta, const std::function<void(DatabaseSchema&)>& reduce = {});

}  // namespace ddb::backup
