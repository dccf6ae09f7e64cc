#include "backup/hold.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "backup/scan.hpp"
#include "backup/times.hpp"
#include "codec/crc.hpp"
#include "env/span.hpp"
#include "proto/collect.hpp"

namespace ddb::backup {

namespace {

constexpr size_t hold_name_bytes_max = 400;

Result<proto::CollectState> read_holds(env::Meta& meta) {
  const auto range = meta.range(proto::collect_prefix, prefix_end(proto::collect_prefix));
  if (!range) return std::unexpected(range.error());
  return proto::read_collect_state(*range);
}

}  // namespace

Hold Hold::of_path(Connection& connection, const std::string& path) {
  std::array<char, 256> host{};
  (void)::gethostname(host.data(), host.size() - 1);
  std::error_code error;
  const std::string whole = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  return Hold{connection, fmt::format("{}:{}", host.data(), error ? path : whole)};
}

Hold Hold::of_storage(Connection& connection, const Storage* storage) {
  if (storage == nullptr) return of_streams(connection);
  return storage->is_remote() ? of_url(connection, storage->url()) : of_path(connection, storage->name());
}

Hold::Hold(Connection& connection, const Bytes& name)
    : connection_{connection},
      name_{name.size() <= hold_name_bytes_max
                ? name
                : fmt::format("{}~{:x}", name.substr(0, hold_name_bytes_max), codec::crc64(name))} {}

Result<void> Hold::place(Timestamp ts, Duration time) {
  if (time != Duration{} && !known_to_nodes_) {
    // UP4: a node that can tell changes also ends holds, and one is enough for that.
    const auto now = connection_.persist([&] { return connection_.kv().now(); });
    if (!now) return std::unexpected(now.error());
    const env::KeySpan nothing = env::point_span(span_of_tables(1, 2).start);
    if (auto told = scan_changes(connection_, nothing, *now, *now, [](const Change&) { return Result<void>{}; }); !told)
      return told;
    known_to_nodes_ = true;
  }
  return connection_.persist([&]() -> Result<void> {
    const auto now = connection_.kv().now();
    if (!now) return std::unexpected(now.error());
    const auto state = read_holds(connection_.meta());
    if (!state) return std::unexpected(state.error());
    auto request = time == Duration{} ? proto::release_hold(name_)
                                      : proto::place_hold(*state, name_, ts, *now, time, connection_.confinement());
    if (!request)
      return fail(Code::too_old, fmt::format("the changes since {} are no longer kept, only those since {}", shown(ts),
                                             shown(state->allowed_in(connection_.confinement()))));
    const auto done = connection_.meta().txn(std::move(request->compares), std::move(request->ops));
    if (!done) return std::unexpected(done.error());
    return done->succeeded ? Result<void>{} : fail(Code::try_again, "old versions are being removed", "try again");
  });
}

Result<std::optional<Duration>> Hold::time() {
  const auto state = connection_.persist([&] { return read_holds(connection_.meta()); });
  if (!state) return std::unexpected(state.error());
  const auto hold = std::ranges::find(state->holds, name_, &proto::Hold::name);
  if (hold == state->holds.end() || hold->until <= hold->renewed) return std::nullopt;
  return std::chrono::milliseconds{hold->until.millis() - hold->renewed.millis()};
}

}  // namespace ddb::backup
