// Deletes expired rows in a PostgreSQL session without a client, so that triggers can do all that they can for a client.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "gateway/gateway.hpp"
#include "pg/backend.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/table_expiry.hpp"

namespace ddb::jobs {

/// Lives in one fiber of the gateway.
class PgDeleter final : public sql::ExpiryDeleter {
 public:
  struct Login {
    uint64_t role = sql::everybody;
    std::string user;
    std::string database;
    std::vector<sql::SessionDefaults::Setting> settings;
  };

  /// `gateway` and `database` must outlive it. Statements are interrupted once `is_stopping` returns true.
  PgDeleter(gateway::Gateway& gateway, gateway::OpenDatabase& database, const Login& login, std::function<bool()> is_stopping);
  ~PgDeleter() override;

  sql::SqlResult<sql::Session*> begin() override;
  sql::SqlResult<uint64_t> erase(std::string_view statement, std::span<const sql::Parameter> parameters) override;
  sql::SqlResult<void> commit() override;
  void rollback() override;

 private:
  pg::Surroundings surroundings(gateway::Gateway& gateway, gateway::OpenDatabase& database);
  sql::SqlResult<void> execute(std::string_view text);

  const std::function<bool()> is_stopping_;
  pg::Backend backend_;
};

}  // namespace ddb::jobs
