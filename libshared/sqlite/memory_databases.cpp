#include "sqlite/memory_databases.hpp"

#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <ctime>

#include "sqlite/answer.hpp"
#include "sqlite/cluster_client.hpp"

namespace ddb::sqlite {

Result<std::optional<Stub>> memory_database(const std::string& shared) {
  static std::atomic<unsigned> count = 0;
  const char* const oracles = std::getenv("DDB_SQLITE_MEMORY");
  if (oracles == nullptr || *oracles == '\0') return std::nullopt;
  // The time tells processes of the same id apart.
  static const std::string since = std::to_string(std::time(nullptr));
  const std::string own_part = shared.empty() ? std::to_string(++count) : "s" + std::to_string(mix(0, shared));
  Stub stub{.oracles = oracles, .database = "memory-" + std::to_string(::getpid()) + "-" + since + "-" + own_part};
  const auto home = ClusterClient::find(stub.oracles);
  if (!home) return std::unexpected(home.error());
  const LoopGuard loop_lock{(*home)->loop_lock()};
  const auto made = (*home)->create(stub.database);
  if (!made && (shared.empty() || made.error().code != Code::exists)) return std::unexpected(made.error());
  return stub;
}

}  // namespace ddb::sqlite
