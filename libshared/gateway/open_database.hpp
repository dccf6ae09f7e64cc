// A database that a gateway has open: its schema, under a lease that a fiber renews.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "client/cluster.hpp"
#include "client/fiber.hpp"
#include "client/kv_client.hpp"
#include "gateway/database_size.hpp"
#include "gateway/file_settings.hpp"
#include "gateway/writers.hpp"
#include "sql/catalog/catalog.hpp"

namespace ddb::gateway {

/// Belongs to one loop and its thread.
class OpenDatabase {
 public:
  /// `meta`: the metadata as this database's catalog sees it; `version_key`: of its schema, in the cluster's. `trouble` hears what the
  /// upkeep met; it goes on by itself. `name`: empty for the main database, and where nobody asks for writers().
  OpenDatabase(client::ClusterClient& cluster, client::Fibers& fibers, std::unique_ptr<env::Meta> meta, Bytes version_key,
               std::function<void(const Error&)> trouble, std::string name = {});
  ~OpenDatabase();  // closed
  OpenDatabase(const OpenDatabase&) = delete;
  OpenDatabase& operator=(const OpenDatabase&) = delete;

  // In a fiber:

  /// Errors: of env::Meta.
  Result<void> open(const client::KvClient& kv, sql::CatalogOptions options);
  /// Gives the lease back. Sessions must be gone.
  void close();

  bool is_open() const { return catalog_ != nullptr && !closes_; }
  /// Only between open() and close().
  sql::Catalog& catalog() { return *catalog_; }
  /// Only after open(). Its transactions keep no old versions of other databases (F16).
  env::Kv& kv() { return *kv_; }
  env::Meta& meta() { return *meta_; }
  const std::string& name() const { return name_; }
  /// For people: the main database has its usual name.
  std::string shown_name() const { return name_.empty() ? "ddb" : name_; }
  /// A key in the cluster's metadata that is under its lease. Only between open() and close().
  Bytes leased_key() const;
  /// The rule as it is now. The main database is never adopted.
  Writers writers() const { return writers_.value_or(Writers::concurrent); }
  /// ddb-sqlite has made it from a file, and has stored a rule for its writers.
  bool is_adopted() const { return writers_.has_value(); }
  DatabaseSize& size() { return size_; }
  /// The settings of its SQLite file, which a watch keeps up to date.
  const FileSettings& file_settings() const { return file_settings_; }
  /// Reads the file's settings, and stores what `change` makes of them, which may be called again. In a fiber. Errors: of env::Meta.
  Result<void> change_file_settings(const std::function<void(FileSettings&)>& change);
  /// What is put under a key of meta()'s, from a revision on until close(), each value in its turn. If the watch falls so far behind that
  /// changes are no longer kept, it goes on with what comes then.
  void watch(BytesView key, Revision from, std::function<void(BytesView value)> heard);

 private:
  Bytes outside(BytesView key) const;
  std::function<Result<void>()> follow_settings();
  void watch_settings();
  void take_setting(const env::MetaEntry& entry);
  void watch_schema();
  void unwatch_all();
  void look_now();
  void tick_later();
  void tick_now();
  void tick();

  client::ClusterClient& cluster_;
  client::Fibers& fibers_;
  const std::unique_ptr<env::Meta> meta_;
  const Bytes version_key_;
  const std::function<void(const Error&)> trouble_;
  const std::string name_;
  std::optional<Writers> writers_;
  Revision writers_revision_{};
  DatabaseSize size_;
  FileSettings file_settings_;
  Revision file_settings_revision_{};
  std::function<void(Duration)> sleep_;
  net::Timer ticker_;
  bool ticking_ = false;  // a fiber is
  bool closes_ = false;
  client::OracleClient::WatchId schema_watch_ = 0;
  std::map<Bytes, client::OracleClient::WatchId> watches_;
  std::optional<client::KvClient> kv_;
  std::unique_ptr<sql::Catalog> catalog_;
};

}  // namespace ddb::gateway
