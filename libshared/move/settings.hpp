// The settings with which PostgreSQL's sessions begin: those of the server, the database and the roles.
#pragma once

#include "move/catalog.hpp"
#include "move/commands.hpp"

namespace ddb::move {

struct Setting {
  std::string role{};             // empty: all
  bool in_all_databases = false;  // only with a role
  std::string name{};
  std::string value{};  // as SQL
};

/// A later one has precedence. Of the server's settings it takes those that change what statements do, and not how fast they are.
/// One that cannot be read, or has no effect in ddb, is a finding.
std::vector<Setting> read_settings(const Job& job, std::vector<Finding>& findings);
/// Statements for ddb's database. A role that ddb has already gets its settings for this database only.
std::vector<Step> setting_steps(const std::vector<Setting>& settings, Connection& ddb);
/// Adds a finding for each setting that ddb refuses. Nothing is changed.
void try_settings(const std::vector<Setting>& settings, Connection& ddb, std::vector<Finding>& findings);

}  // namespace ddb::move
