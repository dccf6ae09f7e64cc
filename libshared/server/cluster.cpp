#include "server/cluster.hpp"

#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <thread>

#include "wal/private_files.hpp"

namespace ddb::server {

namespace {

constexpr Duration look_again = std::chrono::milliseconds{20};  // whether a directory is free

}  // namespace

Result<std::unique_ptr<Cluster>> Cluster::open(const ClusterChoice& choice) {
  std::unique_ptr<Cluster> cluster{new Cluster};
  cluster->options_.timeout = choice.timeout;
  cluster->options_.warning = choice.warning;
  cluster->options_.locality = choice.locality;
  if (!choice.directory.empty()) {
    cluster->name_ = choice.directory;
    if (auto served = cluster->serve(choice); !served) return std::unexpected(served.error());
    return cluster;
  }
  auto oracles = choice.oracles();
  if (!oracles) return std::unexpected(oracles.error());
  for (const auto& address : *oracles) cluster->name_ += (cluster->name_.empty() ? "" : ",") + net::to_string(address);
  cluster->options_.oracles = *std::move(oracles);
  return cluster;
}

Result<std::unique_ptr<Cluster>> Cluster::open_existing(const ClusterChoice& choice) {
  std::error_code unknown;
  if (choice.directory.empty() || std::filesystem::is_directory(choice.directory + "/oracle-1", unknown)) return open(choice);
  return fail(Code::not_found, "there is no database in " + choice.directory, "name the directory given to ddb-route --data");
}

/// One process at a time has a directory; scripts that meet take turns, as with a database file.
Result<void> Cluster::serve(const ClusterChoice& choice) {
  const Instant until = net::Loop::now() + choice.timeout;
  std::error_code unknown;
  const bool is_new = !std::filesystem::exists(choice.directory + "/cluster", unknown);
  for (;;) {
    auto local = Local::open(loop_, choice.directory, {.warning = choice.warning, .failed = [this](const Error& error) {
                                                         failure_ = error;
                                                         loop_.stop();
                                                       }});
    if (local) {
      local_ = *std::move(local);
      options_.oracles = local_->oracles();
      if (const auto warning = wal::open_directory_warning(choice.directory)) choice.warning(*warning);
      if (is_new && ::isatty(STDERR_FILENO) != 0) choice.warning("made a new database in " + choice.directory);  // or was it a typing error?
      return {};
    }
    if (local.error().code != Code::try_again || net::Loop::now() >= until) return std::unexpected(local.error());
    std::this_thread::sleep_for(look_again);
  }
}

Result<void> Cluster::close(Result<void> done) {
  if (!local_) return done;
  bool stopped = false;
  local_->stop([&] { stopped = true; });
  loop_.run_until([&] { return stopped; });
  local_.reset();
  return failure_ ? std::unexpected(*failure_) : done;
}

}  // namespace ddb::server
