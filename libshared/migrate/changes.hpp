// Lists the differences between two schemas whose objects have matching ids.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "migrate/difference.hpp"
#include "migrate/match.hpp"

namespace ddb::migrate {

/// `after`: with what its columns are made of. `touched`: the statement that changed what has this name.
std::vector<Change> changes_between(const sql::Schema& before, const Matched& after,
                                    const std::function<Place(const std::string& name)>& touched);

}  // namespace ddb::migrate
