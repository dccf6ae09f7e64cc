// A MessagePack-RPC client of a gateway. It sends one request at a time, from a fiber.
#pragma once

#define MSGPACK_NO_BOOST
#include <functional>
#include <memory>
#include <msgpack/object_fwd.hpp>
#include <optional>
#include <string>

#include "client/fiber.hpp"
#include "net/connection.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

class RpcClient {
 public:
  struct Options {
    net::Address gateway;
    std::string user;
    std::function<Result<std::string>()> password;  // asked for if the gateway wants one
    Duration timeout = std::chrono::seconds{10};    // to connect
    std::string database{};                         // empty: the main one
  };
  RpcClient(net::Loop& loop, client::Fibers& fibers, Options options);
  ~RpcClient();

  /// Connects, logs in and chooses the database, if that is yet to be done. refused: not as that user; not_found; unavailable.
  Result<void> open();
  bool connected() const;

  /// `pack` writes the parameters, an array. What `answered` reads of the result lives until it returns; `noted` hears of notifications that
  /// come before it: their name and parameters. An error of `noted` cancels the request, and is returned.
  using Pack = std::function<void(Bytes& out)>;
  using Noted = std::function<Result<void>(std::string_view name, const msgpack::object& parameters)>;
  using Answered = std::function<Result<void>(const msgpack::object& result)>;
  /// Errors: the gateway's; `open_after` says whether a transaction is open then, where that was told.
  sql::SqlResult<void> call(std::string_view method, const Pack& pack, const Answered& answered, const Noted& noted = {},
                            std::optional<bool>* open_after = nullptr);
  /// The request under way is to end soon.
  void cancel();

 private:
  Result<void> authenticate();
  Result<void> use_database();

  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::gateway
