// Tells the stubs that a deployment has put in place from those that a program has copied as a backup. Both open the live database,
// so the cluster lists the paths that are meant (gateway/file_settings.hpp).
#pragma once

#include <set>
#include <string>

#include "gateway/open_database.hpp"
#include "sqlite/stub.hpp"

namespace ddb::sqlite {

/// Adds a canonical path, and notes what its stub is like now, if there is one.
void enrol(gateway::FileSettings& settings, const Stub& stub, const std::string& path);

/// Errors: refused if the database takes only enrolled paths, and this canonical one is none.
Result<void> check_enrolled(const gateway::FileSettings& settings, const Stub& stub, const std::string& path);

/// Runs when a program opens the stub at a canonical path. If that is not enrolled, or the stub was overwritten, it records an event,
/// and fails or warns on standard error. `reported` has the paths that the process has reported as copies.
/// An enrolled stub costs no message. Errors: of check_enrolled().
Result<void> admit_stub(gateway::OpenDatabase& database, env::Kv& kv, const Stub& stub, const std::string& path,
                        std::set<std::string>& reported);

}  // namespace ddb::sqlite
