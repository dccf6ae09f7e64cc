// Whether this code runs in one of ddb's programs, or as a library in an application.
#pragma once

#include <atomic>

namespace ddb::sql {

/// True in an application, which keeps SQLite's global settings and its VFS. Set it before the first session opens.
inline std::atomic<bool> is_guest = false;

}  // namespace ddb::sql
