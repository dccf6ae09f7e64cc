// What every command of ddb-split works with.
#pragma once

#include <memory>

#include "cli/tool.hpp"
#include "client/admin_client.hpp"
#include "client/kv_client.hpp"
#include "sql/catalog/schema_store.hpp"
#include "status/schemas.hpp"

namespace ddb::split {

class Session {
  struct Own;

 public:
  /// Whoever waits runs the loop meanwhile.
  Session(cli::Context& the_context, const client::ClusterOptions& options);
  /// The same cluster for one of several fibers.
  Session(Session& other, client::Scheduler& fibers);
  ~Session();

  /// Of the database that --database names.
  Result<const sql::Schema*> schema() { return schemas.of(schemas.selected()); }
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
  status::Schemas schemas{hands.meta()};
};

}  // namespace ddb::split
