// Lets one database take the place of another while clients keep connecting: RENAME TO, and DROP ... WITH (FORCE).
//
//   metadata key        value
//   dropping/<number>   nothing; it is under the lease of a DROP that ends the sessions of this database
//
// DB5. While a forced DROP runs, the name admits no client. Else a pool would connect again as fast as its sessions are ended. The
//      record of the name only says that the key above may exist, so other logins need no further request, and a DROP that dies
//      keeps nobody out for longer than its lease.
// DB6. A rename returns only when no gateway takes the old name for the database any more. Else a request for the old name could
//      write to a database that has been replaced.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"

namespace ddb::sql {

/// DB6: a gateway may use a name for so long without reading it again, if it had the database open before it read the name.
constexpr Duration database_name_trust = std::chrono::seconds{2};

/// As rename_database(), and the settings of the database and of roles in it follow in the same write. It waits a few seconds for
/// gateways to close the database. An error of `sleep` ends that wait.
Result<void> rename_with_settings(env::Meta& meta, const std::string& name, const std::string& new_name,
                                  const std::function<Result<void>(Duration)>& sleep);

/// DB5: Databases::find() fails with try_again for this name, until the lease that is returned ends. Errors: as Databases::drop(),
/// but open gateways do not matter.
Result<LeaseId> refuse_new_clients(env::Meta& meta, const std::string& name);

}  // namespace ddb::sql
