#include "gateway/rpc_client.hpp"

#include <openssl/rand.h>

#include <cstring>
#include <deque>
#include <utility>

#include "codec/pack.hpp"
#include "gateway/lost_peer.hpp"
#include "gateway/rpc_value.hpp"
#include "net/keys.hpp"
#include "sql/access/password.hpp"
#include "sql/access/scram.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::gateway {

namespace {

constexpr std::string_view binding_mechanism = "SCRAM-SHA-256-PLUS";

sql::SqlError as_sql(Error error) { return {std::move(error), {}, std::nullopt}; }
const Error gone{Code::unavailable, "the gateway has closed the connection", {}, {}};

std::string text_in(const msgpack::object& map, std::string_view name) {
  const auto* const value = member_of(map, name);
  return value == nullptr ? std::string{} : std::string{text_of(*value)};
}

Code code_named(std::string_view name) {
  for (uint8_t code = 1; code <= static_cast<uint8_t>(Code::too_old); ++code)
    if (name == name_of(static_cast<Code>(code))) return static_cast<Code>(code);
  return Code::failed;
}

sql::SqlError error_of(const msgpack::object& map) {
  sql::SqlError error{{code_named(text_in(map, "code")), text_in(map, "message"), text_in(map, "hint"), {}},
                      text_in(map, "sqlstate"),
                      std::nullopt};
  sql::read_gateway_message(error.error, error.sqlstate);
  const auto *const line = member_of(map, "line"), *const column = member_of(map, "column");
  if (line != nullptr && column != nullptr && line->type == msgpack::type::POSITIVE_INTEGER &&
      column->type == msgpack::type::POSITIVE_INTEGER)
    error.position = sql::Position{.offset = 0, .line = line->via.u64, .column = column->via.u64};
  return error;
}

}  // namespace

struct RpcClient::Impl : std::enable_shared_from_this<Impl> {
  Impl(net::Loop& the_loop, client::Fibers& the_fibers, Options the_options)
      : loop{the_loop}, fibers{the_fibers}, options{std::move(the_options)} {}

  void wake() {
    if (const auto waits = std::exchange(parking, nullptr)) waits->wake();
  }

  /// False: the program is stopping.
  bool wait() {
    const auto own = parking = std::make_shared<client::Scheduler::Parking>();
    return fibers.park(own);
  }

  Result<void> connect() {
    net::ConnectionOptions with = stream_with_timeout(lost_gateway_timeout);
    // Without an authority's certificate the password has to prove the gateway as well: see authenticate().
    const auto& keys = net::Keys::in_use();
    verified = keys && !keys->missing();
    if (!verified && !options.gateway.is_local()) with.keys = net::Keys::unverified();
    std::optional<Result<net::ConnectionPtr>> dialed;
    const net::Dialer dialer{loop, options.gateway, options.timeout, with, [&](Result<net::ConnectionPtr> done) {
                               dialed = std::move(done);
                               wake();
                             }};
    while (!dialed && wait()) {
    }
    if (!dialed) return fail(Code::unavailable, "the program is stopping");
    if (!*dialed) return std::unexpected(dialed->error());
    if (verified) {
      if (auto checked = net::check_gateway(***dialed); !checked) return checked;
    }
    connection = **std::move(dialed);
    reader.emplace();  // assignment would leave it with the old one's memory
    connection->start({.frame = [self = shared_from_this()](BytesView piece) { self->received(piece); },
                       .closed =
                           [self = shared_from_this()](const Error&) {
                             self->connection = nullptr;
                             self->wake();
                           }});
    return {};
  }

  void received(BytesView piece) {
    reader->reserve_buffer(piece.size());
    std::memcpy(reader->buffer(), piece.data(), piece.size());
    reader->buffer_consumed(piece.size());
    try {
      for (msgpack::object_handle message; reader->next(message);) messages.push_back(std::move(message));
    } catch (const msgpack::unpack_error&) {
      connection = nullptr;
    }
    // Who prints rows slowly is sent more only when he has printed them.
    if (connection && messages.size() > waiting_max) connection->pause(true);
    wake();
  }

  std::optional<msgpack::object_handle> next() {
    while (messages.empty()) {
      if (!connection || !wait()) return std::nullopt;
    }
    auto message = std::move(messages.front());
    messages.pop_front();
    if (connection && messages.empty()) connection->pause(false);
    return message;
  }

  static constexpr size_t waiting_max = 16;  // messages

  net::Loop& loop;
  client::Fibers& fibers;
  const Options options;
  net::ConnectionPtr connection;
  std::optional<msgpack::unpacker> reader;
  std::deque<msgpack::object_handle> messages;
  std::shared_ptr<client::Scheduler::Parking> parking;
  bool verified = false;  // the gateway's certificate was
  uint32_t last_id = 0;
  bool busy = false;
};

RpcClient::RpcClient(net::Loop& loop, client::Fibers& fibers, Options options)
    : impl_{std::make_shared<Impl>(loop, fibers, std::move(options))} {}
RpcClient::~RpcClient() {
  if (impl_->connection) impl_->connection->close();
}

bool RpcClient::connected() const { return impl_->connection != nullptr; }

Result<void> RpcClient::open() {
  if (connected()) return {};
  auto opened = impl_->connect();
  if (opened) opened = authenticate();
  if (opened && !impl_->options.database.empty()) opened = use_database();
  if (!opened && impl_->connection)
    std::exchange(impl_->connection, nullptr)->close();  // or the next call would run in the main database
  return opened;
}

Result<void> RpcClient::use_database() {
  const auto pack = [&](Bytes& out) {
    codec::Packer packer{out};
    packer.array(1);
    packer.str(impl_->options.database);
  };
  const auto used = call("use", pack, [](const msgpack::object&) { return Result<void>{}; });
  if (used) return {};
  if (used.error().error.code != Code::usage) return std::unexpected(used.error().error);
  return fail(Code::usage, "this gateway serves only its main database here", "upgrade it, or connect as a client of PostgreSQL");
}

Result<void> RpcClient::authenticate() {
  const auto log_in = [&](std::string_view mechanism, std::string_view message) -> Result<std::string> {
    std::string answer;
    const auto done = call(
        "login",
        [&](Bytes& out) {
          codec::Packer packer{out};
          packer.array(mechanism.empty() ? 1 : 3);
          packer.str(impl_->options.user);
          if (mechanism.empty()) return;
          packer.str(mechanism);
          packer.str(message);
        },
        [&](const msgpack::object& result) { return answer = text_of(result), Result<void>{}; });
    return done ? Result<std::string>{std::move(answer)} : std::unexpected(done.error().error);
  };
  const auto offered = log_in({}, {});
  if (!offered) return std::unexpected(offered.error());
  const bool proven = impl_->verified || !impl_->connection->encrypted() || net::is_loopback(impl_->options.gateway);
  if (offered->empty())
    return proven ? Result<void>{}
                  : fail(Code::refused, "nothing shows that " + net::to_string(impl_->options.gateway) + " is the gateway",
                         "give --certs a directory with the cluster's ca.crt");
  const Bytes binding = offered->starts_with(binding_mechanism) ? impl_->connection->binding() : Bytes{};
  if (binding.empty() && !proven)
    return fail(Code::refused, "the gateway does not bind passwords to the connection",
                "give --certs a directory with the cluster's ca.crt");
  auto password = impl_->options.password();
  if (!password) return std::unexpected(password.error());
  const auto prove = [&](const std::string& said) -> Result<void> {
    Bytes drawn(18, '\0');
    RAND_bytes(reinterpret_cast<unsigned char*>(drawn.data()), static_cast<int>(drawn.size()));
    std::string nonce;
    for (const char c : drawn) nonce += static_cast<char>('A' + static_cast<unsigned char>(c) % 26);
    sql::ScramClient scram{said, nonce, binding};
    const std::string_view mechanism =
        scram.binds() ? binding_mechanism : binding_mechanism.substr(0, binding_mechanism.size() - 5);
    const auto challenge = log_in(mechanism, scram.first());
    if (!challenge) return std::unexpected(challenge.error());
    const auto proof = scram.last(*challenge);
    if (!proof) return std::unexpected(proof.error());
    const auto last = log_in(mechanism, *proof);
    return last ? scram.check(*last) : std::unexpected(last.error());
  };
  std::string prepared;
  try {
    prepared = sql::prepared(*password);
  } catch (const sql::MissingLibrary& error) {
    return fail(Code::io, error.what(), "a password beyond ASCII needs it");
  }
  auto proven_by = prove(prepared);
  if (proven_by || proven_by.error().code != Code::refused || prepared == *password) return proven_by;
  // A verifier that an earlier version has made is of what was typed.
  const auto again = log_in({}, {});
  return again ? prove(*password) : std::unexpected(again.error());
}

sql::SqlResult<void> RpcClient::call(std::string_view method, const Pack& pack, const Answered& answered, const Noted& noted,
                                     std::optional<bool>* open_after) {
  Impl& at = *impl_;
  if (!at.connection) return std::unexpected(as_sql(gone));
  const uint32_t id = ++at.last_id;
  Bytes request;
  codec::Packer packer{request};
  packer.array(4);
  packer.u64(0);
  packer.u64(id);
  packer.str(method);
  pack(request);
  at.connection->send(request);
  at.busy = true;
  std::optional<Error> refused;  // by `noted`
  for (;;) {
    const auto message = at.next();
    if (!message) {
      at.busy = false;
      const bool changes = method == "stream" || method == "execute";
      return std::unexpected(as_sql(changes ? Error{Code::unknown_outcome,
                                                    "the gateway has gone before it answered",
                                                    "look whether it happened before running it again",
                                                    {}}
                                            : gone));
    }
    const msgpack::object& whole = message->get();
    if (whole.type != msgpack::type::ARRAY || whole.via.array.size < 3) continue;
    const msgpack::object* const parts = whole.via.array.ptr;
    if (whole.via.array.size == 3) {
      if (refused || !noted) continue;
      if (const auto taken = noted(text_of(parts[1]), parts[2]); !taken) {
        refused = taken.error();
        cancel();
      }
      continue;
    }
    if (parts[1].type != msgpack::type::POSITIVE_INTEGER || parts[1].via.u64 != id) continue;  // of a cancel
    at.busy = false;
    const msgpack::object& told = parts[2].type == msgpack::type::NIL ? parts[3] : parts[2];
    if (const auto* const open = member_of(told, "in_transaction"); open != nullptr && open_after != nullptr)
      *open_after = open->type == msgpack::type::BOOLEAN && open->via.boolean;
    if (refused) return std::unexpected(as_sql(*refused));
    if (parts[2].type != msgpack::type::NIL) return std::unexpected(error_of(parts[2]));
    const auto taken = answered(parts[3]);
    return taken ? sql::SqlResult<void>{} : std::unexpected(as_sql(taken.error()));
  }
}

void RpcClient::cancel() {
  if (!impl_->busy || !impl_->connection) return;
  Bytes request;
  codec::Packer packer{request};
  packer.array(4);
  packer.u64(0);
  packer.u64(0);
  packer.str("cancel");
  packer.array(1);
  packer.u64(impl_->last_id);
  impl_->connection->send(request);
}

}  // namespace ddb::gateway
