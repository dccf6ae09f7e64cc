// The option --memory of servers, and its default from the cgroup or the machine.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/size_text.hpp"
#include "cli/tool.hpp"

namespace ddb::cli {

using ddb::parse_size;

/// The lowest memory limit, in bytes, of this process's cgroup (v1 or v2) and its ancestors; nullopt if none states a number.
/// `root` is the directory that contains proc and sys.
std::optional<size_t> cgroup_memory_limit(const std::string& root = "/");

/// Bytes of the machine's memory, or the cgroup's limit if that is lower.
size_t system_memory_limit();

/// Must outlive Tool::run().
class MemoryOption {
 public:
  static constexpr size_t bytes_min = size_t{64} << 20;
  /// Requests, log batches, flushes and code take some 40 MB that do not shrink with the budget, so a smaller one may not hold.
  static constexpr size_t store_bytes_min = size_t{128} << 20;

  /// Declares --memory, and returns `command`.
  Command& add_to(Command& command);
  /// Sets the limit of MemoryBudget::of_process() from --memory, else the setting DDB_MEMORY, else system_memory_limit().
  /// Call it before the server opens. Errors: usage, also for a given size below bytes_min.
  Result<void> apply() const;
  /// After apply(): prints a warning if a size was given that is too small for this many stores of a node.
  /// Their buffers keep to that size, because larger ones would only exceed it further.
  void warn_if_short(const Context& context, size_t stores) const;

 private:
  std::optional<std::string> text_;
};

}  // namespace ddb::cli
