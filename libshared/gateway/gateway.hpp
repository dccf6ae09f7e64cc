// A gateway: the schema, the cluster's key space and metadata, and the fibers that sessions run in.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "client/cluster.hpp"
#include "client/fiber.hpp"
#include "client/kv_client.hpp"
#include "gateway/database_lock.hpp"
#include "gateway/open_database.hpp"
#include "gateway/other_databases.hpp"
#include "gateway/program_sessions.hpp"
#include "gateway/size_limits.hpp"
#include "gateway/timed_fibers.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/session.hpp"

namespace ddb::keeper {
struct MeasuredSpace;
}

namespace ddb::gateway {

/// Belongs to one loop and its thread.
class Gateway {
 public:
  /// `trouble` hears what the schema's upkeep met; it goes on by itself.
  Gateway(net::Loop& loop, const client::ClusterOptions& options, std::function<void(const Error&)> trouble = {});
  ~Gateway();  // no fiber may be left
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  /// Before open(): other gateways share large queries and indexes. Not for a program that adds SQL functions of its own.
  void use_fragments();
  /// Before open(): it draws rowids and numbers of sequences together with the server's other threads.
  void share_row_ids(sql::RowIds::Shared& shared) { shared_row_ids_ = &shared; }
  /// Before the first session, in a program that serves no clients: its sessions are listed among those of all gateways, and audited.
  void list_sessions(SessionControl control = ending_the_process()) { programs_.emplace(oracle(), std::move(control)); }
  /// Only after list_sessions().
  ProgramSessions& listed_sessions() { return *programs_; }
  /// Counts the queries of all its databases.
  const sql::BatchCounts& batch_counts() const { return batch_counts_; }

  /// Runs `body` in a fiber, and the loop until it is done.
  Result<void> run(std::function<Result<void>()> body);

  // In a fiber:

  /// Reads the schema and takes a lease on it. `address`: where it serves clients, if it does. `database`: that catalog() and session()
  /// are about; empty: the main one. Errors: of env::Meta; not_found: there is no such database.
  Result<void> open(const std::string& address = {}, const std::string& database = {});
  /// In place of open(), for a program that works in another database: returns that, as others().find(). It sends all that the first
  /// statement needs in few round trips, and takes no lease on the main database. open() may follow.
  Result<std::shared_ptr<OpenDatabase>> open_other(const std::string& database);
  /// Gives the lease back, and waits a little for what transactions leave to be cleared up after the client has heard:
  /// others would meet their locks. Sessions must be gone.
  void close();
  /// Only between open() and close().
  Result<std::unique_ptr<sql::Session>> session(sql::SessionOptions options = {});
  /// One whose transactions go through `kv`, which outlives it and leads to kv().
  Result<std::unique_ptr<sql::Session>> session(env::Kv& kv, sql::SessionOptions options);
  bool sleep(Duration time);  // false: not to the end, the program is stopping
  void yield();               // to other fibers
  /// The newest that this gateway knows. Only between open() and close(); anywhere.
  std::shared_ptr<const sql::Schema> schema() { return catalog().schema(); }

  /// Only between open() and close().
  sql::Catalog& catalog() { return main_->catalog(); }
  OpenDatabase& main() { return *main_; }
  /// In a fiber.
  OtherDatabases& others() { return others_; }
  /// In one of them, which outlives it.
  Result<std::unique_ptr<sql::Session>> session_in(OpenDatabase& database, sql::SessionOptions options);
  /// The same for a caller that takes the database's write lock itself. All other sessions do so by WL8.
  Result<std::unique_ptr<sql::Session>> session_without_turns(OpenDatabase& database, env::Kv& kv, sql::SessionOptions options);
  /// As DatabaseLock::take().
  Result<std::unique_ptr<DatabaseLock>> lock_database(std::string_view name, const DatabaseLock::Wait& wait) {
    return DatabaseLock::take(cluster_, fibers_, name, wait);
  }

  /// In a fiber. Of all databases, so many at most. Errors: as client::row_locks().
  Result<std::vector<proto::RowLock>> row_locks(uint32_t most, bool awaited);
  /// In a fiber. What the tables of a database take, or without a name those of all. A name that was not created means the main one (DB1).
  Result<std::shared_ptr<const keeper::MeasuredSpace>> space(const std::string& database);
  TimedFibers& fibers() { return fibers_; }
  client::OracleClient& oracle() { return cluster_.oracle(); }
  client::Router& router() { return cluster_.router(); }
  const client::Figures& figures() { return cluster_.figures(); }
  env::Kv& kv() { return kv_; }
  env::Meta& meta() { return meta_; }

 private:
  sql::CatalogOptions catalog_options();
  sql::SessionOptions completed(sql::SessionOptions options);
  Result<std::unique_ptr<sql::Session>> with_turns(OpenDatabase& database, Result<std::unique_ptr<sql::Session>> session);
  Result<std::unique_ptr<OpenDatabase>> find(const std::string& database);
  Result<sql::Catalog*> role_catalog();
  uint64_t size_limit_of(uint64_t database);
  void look_after_others();
  Result<std::shared_ptr<sql::Catalog>> catalog_named(const std::string& name, OpenDatabase& from);

  net::Loop& loop_;
  std::function<void(const Error&)> trouble_;
  client::ClusterClient cluster_;
  TimedFibers fibers_;
  SizeLimits size_limits_;
  client::KvClient kv_;
  client::MetaClient oracle_meta_;
  sql::JournaledMeta meta_;
  std::unique_ptr<sql::FragmentWorkers> workers_;
  sql::BatchCounts batch_counts_;
  sql::RowIds::Shared* shared_row_ids_ = nullptr;
  std::string address_;
  std::unique_ptr<OpenDatabase> main_;
  std::unique_ptr<OpenDatabase> roles_;  // the main database, if main_ is not, from when a session first needs a role
  OtherDatabases others_;
  std::optional<ProgramSessions> programs_;
  sql::SingleFlight opening_roles_;
  net::Timer looker_;
  bool is_embedded_ = false;  // in a program that has called open_other()
  bool looking_ = false;  // a fiber is, after the others
};

}  // namespace ddb::gateway
