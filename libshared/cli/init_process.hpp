// Lets a program be the first process of a container.
#pragma once

#include "base/result.hpp"

namespace ddb::cli {

/// Linux drops every signal for which process 1 has no handler, even one that it raises itself, and makes it the parent of all
/// orphans. So in process 1 this call forks, and returns in the child. The parent forwards signals, reaps orphans, and exits with
/// the child's status, or with 128 plus the signal that ended it. In any other process the call does nothing.
///
/// Call it before the first thread is started. Errors: io, if no process can be created.
Result<void> fork_if_init();

}  // namespace ddb::cli
