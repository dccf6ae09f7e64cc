#include "status.hpp"

#include <filesystem>

#include "gateway/writers.hpp"
#include "locked_file.hpp"
#include "place.hpp"
#include "shell/sqlite_file.hpp"

namespace ddb::sqlite {

namespace {

/// As columns; empty: not known.
struct Adopted {
  std::string tables;
  std::string writers;
};

/// An error: the database cannot be reached, or is not there.
Result<Adopted> look_into(cli::Context& context, const Stub& stub) {
  Adopted adopted;
  auto done = at_cluster(context, stub, [&](gateway::Gateway& gateway) -> Result<void> {
    bool is_new = false;
    const auto database = gateway.others().find(stub.database, is_new, sql::UnknownName::borrow);
    if (!database) return std::unexpected(database.error());
    gateway::OpenDatabase& open = *database ? **database : gateway.main();
    adopted = {std::to_string(open.catalog().schema()->tables.size()), std::string{name_of(open.writers())}};
    return {};
  });
  return done ? Result<Adopted>{adopted} : std::unexpected(done.error());
}

}  // namespace

Result<void> status(cli::Context& context, const std::vector<std::string>& files) {
  context.out().columns({"file", "state", "cluster", "database", "tables", "writers"});
  Result<void> all;
  for (const std::string& file : files) {
    std::error_code none;
    const auto stub = read_stub(file);
    if (!stub) return std::unexpected(stub.error());
    if (!*stub) {
      const bool is_file = shell::SqliteFile::is_one(file);
      const char* const state = !std::filesystem::exists(file, none) ? "missing"
                                : !is_file                           ? "unknown"
                                : LockedFile::is_closed_to_all(file) ? "before"
                                                                     : "file";
      context.out().row(file, state, "", "", "", "");
      continue;
    }
    const Stub& where = **stub;
    const std::string& cluster = where.data.empty() ? where.oracles : where.data;
    const auto adopted = where.returning.empty() ? look_into(context, where) : Result<Adopted>{};
    const std::string state = !where.returning.empty() ? "returning" : adopted ? "adopted" : "unreachable";
    const Adopted shown = adopted.value_or(Adopted{});
    context.out().row(file, state, cluster, where.database, shown.tables, shown.writers);
    if (!adopted && all) all = std::unexpected(adopted.error());
  }
  return all;
}

}  // namespace ddb::sqlite
