// The database that a command works in.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "gateway/gateway.hpp"

namespace ddb::migration {

/// One database of an open gateway, which must outlive it. All calls run in a fiber.
class Database {
 public:
  /// `other`: from OtherDatabases; null: the one that the gateway has opened itself.
  explicit Database(gateway::Gateway& gateway, std::shared_ptr<gateway::OpenDatabase> other = nullptr)
      : gateway_{gateway}, other_{std::move(other)} {}

  gateway::Gateway& gateway() { return gateway_; }
  const std::string& name() { return opened().name(); }
  sql::Catalog& catalog() { return opened().catalog(); }
  env::Kv& kv() { return opened().kv(); }
  env::Meta& meta() { return opened().meta(); }
  Result<std::unique_ptr<sql::Session>> session() { return other_ ? gateway_.session_in(*other_, {}) : gateway_.session(); }

 private:
  gateway::OpenDatabase& opened() { return other_ ? *other_ : gateway_.main(); }

  gateway::Gateway& gateway_;
  std::shared_ptr<gateway::OpenDatabase> other_;
};

}  // namespace ddb::migration
