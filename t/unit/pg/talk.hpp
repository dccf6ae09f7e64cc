// A conversation with a server over memory, for the tests of pg/.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "pg/backend.hpp"
#include "unit/gateway/memory_gateway.hpp"
#include "unit/pg/wire.hpp"

namespace ddb::pg {

/// Answers come in words.
struct Talk {
  explicit Talk(bool started = true) : Talk{std::make_shared<test::MemoryGateway>(), 7, started} {}
  /// Another client of the same gateway.
  explicit Talk(Talk& first) : Talk{first.shared, 8, true} {}
  Talk(std::shared_ptr<test::MemoryGateway> gateway, uint32_t process, bool started) : shared{std::move(gateway)} {
    backend.emplace(Surroundings{
        .open_session = [this](sql::SessionOptions options) { return sql::Session::open(memory.kv, *memory.catalog, options); },
        .schema = [this] { return memory.catalog->schema(); },
        .unix_microseconds = [] { return 1'700'000'000'000'000; },
        .send =
            [this](BytesView bytes) {
              if (!reads) return false;
              said += bytes;
              return true;
            },
        .cancel = [this](uint32_t of, uint32_t secret) { cancelled = CancelRequest{of, secret}; },
        .alarm = [this](int64_t milliseconds) { alarm = milliseconds; },
        .process = process,
        .secret = 9,
        .locks = {&memory.meta, [this] { return memory.catalog->gateway_name(); },
                  [this](Duration time) { memory.meta.advance(time); }},
        .listen = [](const LockContext&) { return Result<void>{}; },
        .access = [this] { return memory.catalog->schema()->access; },
    });
    if (started) ask(startup());
  }
  ~Talk() { backend->end(); }

  std::string ask(BytesView bytes) {
    backend->feed(bytes);
    open = backend->work();
    return in_words(std::exchange(said, {}));
  }
  std::string sql(std::string_view text) { return ask(query(text)); }

  std::shared_ptr<test::MemoryGateway> shared;
  test::MemoryGateway& memory = *shared;
  std::optional<Backend> backend;
  Bytes said;
  bool reads = true;
  bool open = true;
  std::optional<CancelRequest> cancelled;
  int64_t alarm = 0;
};

/// Rows alone, "a|b" and "c|d" as "a|b c|d"; or the error.
inline std::string rows(Talk& talk, std::string_view sql) {
  const std::string said = talk.sql(sql);
  std::string out;
  for (size_t at = 0; at < said.size(); at = said.find('\n', at) + 1) {
    const std::string line = said.substr(at, said.find('\n', at) - at);
    if (line.starts_with("E ")) return line;
    if (line.starts_with("D ")) out += (out.empty() ? "" : " ") + line.substr(2);
  }
  return out;
}

/// It goes well.
inline bool does(Talk& talk, std::string_view sql) {
  const std::string said = "\n" + talk.sql(sql);
  const bool done = !said.contains("\nE ");
  if (!done) MESSAGE(sql << " ->" << said);
  return done;
}

}  // namespace ddb::pg
