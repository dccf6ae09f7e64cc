// Opens a program's SQL sessions, either on an embedded gateway or as a user of a remote one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "gateway/gateway.hpp"
#include "gateway/rpc_client.hpp"

namespace ddb::gateway {

/// Belongs to one loop and its thread.
class Source {
 public:
  virtual ~Source() = default;

  virtual client::Fibers& fibers() = 0;
  /// Runs `body` in a fiber, and the loop until it is done.
  Result<void> run(net::Loop& loop, std::function<Result<void>()> body);

  // In a fiber:
  virtual Result<void> open(const std::string& database) = 0;
  /// Sessions must be gone.
  virtual void close() = 0;
  virtual Result<std::unique_ptr<sql::Session>> session(sql::SessionOptions options = {}) = 0;
  virtual Result<Timestamp> now() = 0;
  virtual bool sleep(Duration time) = 0;

  virtual std::shared_ptr<const sql::Schema> schema() = 0;  // nullptr: unknown
  virtual uint64_t requests() = 0;                          // made to the cluster, or to the gateway
  virtual Gateway* own() { return nullptr; }                // nullptr: it is another one's
};

/// What a program that runs SQL is given.
struct Workplace {
  net::Loop& loop;
  Source& source;
  std::string name;  // of the database: its directory, or addresses
};

std::unique_ptr<Source> own_gateway(net::Loop& loop, const client::ClusterOptions& options);
std::unique_ptr<Source> served_gateway(net::Loop& loop, RpcClient::Options options);

/// Of this process; empty: the system does not know him.
std::string system_user();
/// PGPASSWORD, or else what ~/.pgpass has for this gateway and user, or else what is typed at the terminal.
Result<std::string> find_password(const net::Address& gateway, const std::string& database, const std::string& user);

}  // namespace ddb::gateway
