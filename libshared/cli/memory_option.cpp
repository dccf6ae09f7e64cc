#include "cli/memory_option.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/memory_budget.hpp"
#include "cli/settings.hpp"

namespace ddb::cli {

std::optional<size_t> cgroup_memory_limit(const std::string& root) {
  namespace fs = std::filesystem;
  std::optional<size_t> lowest;
  std::ifstream groups{fs::path{root} / "proc/self/cgroup"};
  for (std::string id, controllers, path;
       std::getline(groups, id, ':') && std::getline(groups, controllers, ':') && std::getline(groups, path);) {
    if (!controllers.empty() && !("," + controllers + ",").contains(",memory,")) continue;
    const fs::path mount = fs::path{root} / "sys/fs/cgroup" / controllers;
    // A container may see its own group at the top of the mount, whatever the path says.
    for (fs::path group = fs::path{path}.relative_path();; group = group.parent_path()) {
      for (const char* name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
        if (size_t bytes = 0; std::ifstream{mount / group / name} >> bytes) lowest = std::min(bytes, lowest.value_or(bytes));
      }
      if (group.empty()) break;
    }
  }
  return lowest;
}

size_t system_memory_limit() {
  const long pages = ::sysconf(_SC_PHYS_PAGES);
  const size_t machine = pages > 0 ? static_cast<size_t>(pages * ::sysconf(_SC_PAGESIZE)) : MemoryBudget::unlimited;
  return std::min(machine, cgroup_memory_limit().value_or(machine));
}

Command& MemoryOption::add_to(Command& command) {
  return command.option("--memory", text_, "memory of this process, such as 600MB; default: that of its cgroup or machine");
}

Result<void> MemoryOption::apply() const {
  const std::string source = text_ ? "--memory" : "DDB_MEMORY";
  const auto text = text_ ? text_ : setting(source);
  const auto bytes = text ? parse_size(*text) : std::max(system_memory_limit(), bytes_min);
  if (!bytes) return fail(Code::usage, source + ": " + bytes.error().message, bytes.error().hint);
  if (*bytes < bytes_min)
    return fail(Code::usage, fmt::format("{}: {} is too little", source, *text),
                fmt::format("give at least {}MB", bytes_min >> 20));
  MemoryBudget::of_process().set_limit(*bytes);
  return {};
}

void MemoryOption::warn_if_short(const Context& context, size_t stores) const {
  const size_t given = MemoryBudget::of_process().limit(), needed = stores * store_bytes_min;
  if (given >= needed || (!text_ && !setting("DDB_MEMORY"))) return;
  context.note(fmt::format("warning: a node can exceed {}MB during loads and index builds: allow it at least {}MB", given >> 20,
                           needed >> 20));
}

}  // namespace ddb::cli
