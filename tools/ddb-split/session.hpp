// What every command of ddb-split works with.
#pragma once

#include <memory>

#include "cli/tool.hpp"
#include "client/admin_client.hpp"
#include "client/kv_client.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::split {

class Session {
  struct Own;

 public:
  /// Whoever waits runs the loop meanwhile.
  Session(cli::Context& the_context, const client::ClusterOptions& options);
  /// The same cluster for one of several fibers.
  Session(Session& other, client::Scheduler& fibers);
  ~Session();

  /// Loaded at the first call.
  Result<const sql::Schema*> schema();
  void forget_schema() { schema_.reset(); }  // for those who look again and again
  /// not_found: there is no such table.
  Result<const sql::Table*> table(std::string_view name);

  void pause(Duration length) { (void)hands.pause(length); }

 private:
  const std::unique_ptr<Own> own_;

 public:
  cli::Context& context;
  client::ClusterClient& cluster;
  client::Scheduler& scheduler;
  client::AdminClient hands;

 private:
  std::optional<sql::Schema> schema_;
};

}  // namespace ddb::split
