// An SQL session at a remote gateway, with the rights of the logged-in user.
#pragma once

#include <memory>

#include "gateway/rpc_client.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

/// To be used in a fiber (SE8).
class RemoteSession final : public sql::Session {
 public:
  explicit RemoteSession(std::unique_ptr<RpcClient> client) : client_{std::move(client)} {}

  using sql::Session::execute;
  sql::SqlResult<sql::StatementResult> execute(std::string_view sql, std::span<const sql::Parameter> parameters,
                                               sql::RowSink& sink) override;
  sql::SqlResult<Description> describe(std::string_view sql) override;
  Result<std::shared_ptr<const sql::Schema>> schema() override;
  std::shared_ptr<const sql::Schema> present_schema() const override { return schema_; }
  bool in_transaction() const override { return open_; }
  void rollback() override;
  void check_unique(sql::UniqueCheck) override {}
  Result<void> migration(const std::string& name) override;
  void interrupt() override { client_->cancel(); }
  int64_t changes() const override { return changes_; }
  int64_t total_changes() const override { return total_changes_; }
  int64_t last_insert_rowid() const override { return last_insert_rowid_; }

  /// Fresh, from the oracle.
  Result<Timestamp> now();

 private:
  const std::unique_ptr<RpcClient> client_;
  std::shared_ptr<const sql::Schema> schema_;
  bool open_ = false;
  int64_t changes_ = 0;
  int64_t total_changes_ = 0;
  int64_t last_insert_rowid_ = 0;
};

}  // namespace ddb::gateway
