// The functions and collations that applications have defined, perhaps in the place of SQLite's own. They get no kernels.
// The list serves all connections of the process and only grows: a name too many costs only time. Any thread.
#pragma once

#include <cstddef>
#include <string_view>

namespace ddb::sql::report {

void declare_replaced(std::string_view name);
/// `name` is in lower case.
bool is_replaced(std::string_view name);
size_t count_replaced();

}  // namespace ddb::sql::report
