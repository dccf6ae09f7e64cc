// The audit log of programs that work on a cluster with a key of their own, and so pass no gateway. The setting DDB_AUDIT names it.
#pragma once

#include <string_view>

namespace ddb::cli {

/// Whether there is such a log. The first call opens it; if that fails, it warns on stderr, and the program goes on without one.
bool has_program_audit();

/// Appends "<what> program=... pid=... uid=... key=... <pairs>", if there is such a log. Any thread may call it.
void audit_program(std::string_view what, std::string_view pairs);

}  // namespace ddb::cli
