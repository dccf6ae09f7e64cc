// A temporary directory that is removed even if its program is killed.
#pragma once

#include <functional>
#include <string>

#include "base/result.hpp"

namespace ddb::backup {

/// Runs `job` with a new directory in `parent`, which only the user can read. A child process removes it when the job returns or the
/// program ends, so call this before the first thread is started. Errors: the job's; cannot_create.
Result<void> with_scratch_directory(const std::string& parent, const std::function<Result<void>(const std::string& path)>& job);

}  // namespace ddb::backup
