// CREATE DATABASE ... TEMPLATE: a restore whose keys come from a live database (J30).
#pragma once

#include <functional>
#include <string>

#include "backup/connection.hpp"

namespace ddb::backup {

struct CopyRequest {
  std::string from;
  std::string to;
  std::function<Result<void>()> check_cancel;  // called on the caller's fiber; its error ends the copying
};

/// Creates a database with the definitions, rights and rows that another one has at one moment; the database itself has no owner.
/// It runs on a connection of its own, and suspends the calling fiber of `caller` meanwhile. Memory: that of a restore.
/// Errors: not_found; exists; those of `check_cancel` and of restore(). The new name then has no database.
Result<void> copy_database(net::Loop& loop, const client::ClusterOptions& cluster, client::Scheduler& caller,
                           const CopyRequest& request);

}  // namespace ddb::backup
