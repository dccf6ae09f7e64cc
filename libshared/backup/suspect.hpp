// Recognizes the full backups of release 0.3.0 that may lack rows (J22).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/format.hpp"
#include "env/meta.hpp"

namespace ddb::backup {

/// Written in one transaction with backup/last by programs that continue no suspect chain. Only its revision has a meaning.
inline constexpr const char* proven_key = "backup/proven";

/// The names of the grouped and spread tables of all databases. Errors: as read_schemas().
Result<std::vector<std::string>> grouped_tables(env::Meta& meta);

/// Says why the segment of the file `name` may lack rows, as bad_data; nullopt: it is an increment, or is not suspect.
std::optional<Error> suspicion(const Head& head, const std::string& name);

}  // namespace ddb::backup
