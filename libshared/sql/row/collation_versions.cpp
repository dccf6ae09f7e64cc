#include "sql/row/collation_versions.hpp"

#include <fmt/format.h>
#include <unicode/ucol.h>

#include <algorithm>
#include <cstdlib>

#include "sql/tsearch/on_demand.hpp"

namespace ddb::sql {

namespace {

/// A tailored order has the version of the tailorings, besides those of the algorithm and of Unicode.
std::string version_of_icu() try {
  UErrorCode status = U_ZERO_ERROR;
  UCollator* const tailored = DDB_ICU(ucol_open)("sv", &status);
  if (U_FAILURE(status)) return "none";
  UVersionInfo version{};
  DDB_ICU(ucol_getVersion)(tailored, version);
  DDB_ICU(ucol_close)(tailored);
  const char* const suffix = std::getenv("DDB_TEST_COLLATION_SUFFIX");  // makes it another machine
  return fmt::format("{}.{}.{}{}", version[0], version[1], version[2], suffix != nullptr ? suffix : "");
} catch (const MissingLibrary&) {
  return "none";
}

}  // namespace

const std::string& running_collation_version() {
  static const auto* const version = new std::string{version_of_icu()};  // never destroyed: programs commit while they end
  return *version;
}

std::string collation_version_for(const ExpressionUses& uses, const std::string& before) {
  if (std::ranges::none_of(uses.collations, involves_language) && !uses.functions.contains("pg_case")) return {};
  return before.empty() ? running_collation_version() : before;
}

const std::string* other_collation_version(const Table& table) {
  const auto differs = [](const std::string& version) { return !version.empty() && version != running_collation_version(); };
  for (const Index& index : table.indexes)
    if (differs(index.collation_version)) return &index.collation_version;
  return differs(table.collation_version) ? &table.collation_version : nullptr;
}

Result<void> can_compute_keys(const Table& table) {
  const std::string* const other = other_collation_version(table);
  if (other == nullptr) return {};
  return fail(SqlState::object_not_in_prerequisite_state,
              fmt::format("table {} was built with collation version {}, and this machine has version {}", table.name, *other,
                          running_collation_version()),
              "use a gateway with that version of ICU, or rebuild the table here: REINDEX TABLE, or ALTER TABLE ... REBUILD");
}

}  // namespace ddb::sql
