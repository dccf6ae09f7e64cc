#include "server/local.hpp"

#include <filesystem>
#include <fstream>

#include "wal/posix_fs.hpp"
#include "wal/private_files.hpp"

namespace ddb::server {

namespace {

namespace fs = std::filesystem;

/// "ORACLES NODES GATEWAYS", as ddb-up has it, which adds its ports.
constexpr const char* one_of_each = "1 1 1";
/// Started anew for every few statements, a store spends its time on making these files; and who mistypes a directory's name is not to
/// find the disk full of them. A database that has grown keeps back as much for a full disk as a node's.
constexpr wal::Options small_log{.segment_bytes = 1 << 20, .spares = 1};
constexpr uint64_t reserve_bytes_min = 1 << 20;
constexpr Duration start_patience = std::chrono::seconds{30};
constexpr Duration room_patience = std::chrono::seconds{30};

lmdb::StoreOptions small_disk() { return {.log = small_log, .reserve_bytes_min = reserve_bytes_min, .fatal = {}}; }

/// A new database does not go among the files of a server, nor over a file that is somebody else's. What another process makes of the
/// directory meanwhile begins with oracle-1, and so this is looked for last.
Result<void> check_free(const fs::path& directory) {
  std::error_code error;
  const auto there = [&](const char* name) { return fs::exists(directory / name, error); };
  const bool part = there("data/lock") || there("log/lock") || there("state");
  const bool taken = there("lock");
  if ((!part && !taken) || there("cluster") || there("oracle-1")) return {};
  if (part)
    return fail(Code::refused, directory.string() + " is a part of a database, one server's",
                "name the directory above it, or start all with ddb-up");
  return fail(Code::refused, directory.string() + " holds no database, but a file named lock", "name a new directory, or an empty one");
}

Result<void> make_directories(const fs::path& directory) {
  if (std::error_code error; fs::exists(directory, error) && !fs::is_directory(directory, error))
    return fail(Code::cannot_create, "cannot create a database in " + directory.string() + ": it is a file, not a directory",
                "to copy a SQLite file, run ddb-route import --data DIR FILE");
  if (auto free = check_free(directory); !free) return free;
  for (const fs::path& path : {directory, directory / "oracle-1", directory / "node-1"})
    if (const auto error = wal::make_private_directory(path))
      return fail(Code::cannot_create, "cannot create " + path.string() + ": " + error.message());
  return {};
}

/// What ddb-up started there may be more than one of each.
Result<void> check_cluster(const fs::path& directory) {
  const fs::path path = directory / "cluster";
  if (std::ifstream file{path}; file) {
    int oracles = 0;
    int nodes = 0;
    if (file >> oracles >> nodes && oracles == 1 && nodes == 1) return {};
    return fail(Code::refused, directory.string() + " holds a cluster of several processes", "start it with ddb-up, and leave out --data");
  }
  const auto file = wal::posix_files().create(path);
  if (!file || !(*file)->write(0, std::string{one_of_each} + '\n')) return fail(Code::cannot_create, "cannot write " + path.string());
  return {};
}

Result<net::Address> socket_in(const fs::path& directory) {
  return net::parse_address("unix:" + (directory / "socket").string());
}

}  // namespace

Result<std::unique_ptr<Local>> Local::open(net::Loop& loop, const std::string& directory, const Events& events) {
  std::error_code error;
  const fs::path top = fs::absolute(directory, error).lexically_normal();
  const auto oracle_socket = socket_in(top / "oracle-1");
  const auto node_socket = socket_in(top / "node-1");
  if (!oracle_socket) return std::unexpected(oracle_socket.error());
  if (!node_socket) return std::unexpected(node_socket.error());
  if (auto made = make_directories(top); !made) return std::unexpected(made.error());
  auto lock = wal::posix_files().lock(top.string());
  if (!lock && lock.error().code == Code::refused) lock.error().code = Code::try_again;
  if (!lock) return std::unexpected(lock.error());
  if (auto checked = check_cluster(top); !checked) return std::unexpected(checked.error());
  std::unique_ptr<Local> local{new Local};
  local->lock_ = *std::move(lock);
  Events watched = events;
  watched.failed = [self = local.get(), failed = events.failed](const Error& why) {
    if (self->is_open_) failed(why);
    else if (!self->failure_) self->failure_ = why;
  };
  auto oracle = OracleServer::open(loop, {.directory = top / "oracle-1/data", .listen = *oracle_socket, .peers = {}, .advertise = {},
                                          .replicas = 1, .disk = small_disk(), .alone = true}, watched);
  if (!oracle) return std::unexpected(oracle.error());
  local->oracle_ = *std::move(oracle);
  auto node = NodeServer::open(loop, {.directory = top / "node-1/data", .listen = *node_socket, .advertise = {}, .locality = {},
                                      .oracles = local->oracles(), .disk = small_disk(), .is_watched = false, .is_embedded = true}, watched);
  if (!node) return std::unexpected(node.error());
  local->node_ = *std::move(node);
  if (auto registered = local->await_registration(loop); !registered) return std::unexpected(registered.error());
  return local;
}

/// Z4: until then the metadata has the addresses of the last start. In a copy, these are the sockets of the original.
Result<void> Local::await_registration(net::Loop& loop) {
  bool is_late = false;
  net::Timer limit{loop};
  limit.after(start_patience, [&] { is_late = true; });
  const auto is_registered = [this] { return oracle_->is_registered() && node_->is_registered(); };
  loop.run_until([&] { return is_registered() || failure_ || is_late; });
  if (failure_) return std::unexpected(*failure_);
  if (!is_registered()) return fail(Code::unavailable, "the database does not start", "see whether its disk has room, and works");
  is_open_ = true;
  return {};
}

void Local::stop(std::function<void()> done) {
  node_->make_room(room_patience, [this, done = std::move(done)] { node_->stop([this, done] { oracle_->stop(done); }); });
}

}  // namespace ddb::server
