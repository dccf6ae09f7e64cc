// Finds the migrations that have not been applied yet.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "migrate/files.hpp"
#include "proto/migration.hpp"

namespace ddb::migrate {

/// By their names. bad_data: a key that holds something else.
Result<std::map<std::string, proto::MigrationRecord>> records_of(const env::MetaRange& entries);
/// All there are. Errors: also those of env::Meta.
Result<std::map<std::string, proto::MigrationRecord>> read_records(env::Meta& meta);

struct Pending {
  std::vector<Migration> migrations;  // in their order, without what is recorded, done or open
  std::vector<std::string> late;      // names of those that come before one that is recorded
};

/// bad_data: a recorded file has changed.
Result<Pending> pending(std::vector<Migration> migrations, const std::map<std::string, proto::MigrationRecord>& records);

}  // namespace ddb::migrate
