#include "cli/memory_option.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/memory_budget.hpp"

using namespace ddb;

TEST_CASE("memory: a size needs its unit") {
  CHECK(cli::parse_size("600MB").value() == 600U << 20);
  CHECK(cli::parse_size("1.5g").value() == 1536U << 20);
  CHECK(cli::parse_size("64KiB").value() == 65536);
  CHECK(cli::parse_size("7B").value() == 7);
  for (const char* bad : {"", "600", "MB", "-1GB", "1e3MB", "nanMB", "infGB", "1XB", "1iB", "99999999TB"})
    CHECK_FALSE(cli::parse_size(bad).has_value());
}

TEST_CASE("memory: the lowest limit of a cgroup and its ancestors counts") {
  const auto root = std::filesystem::temp_directory_path() / ("ddb-cgroup-" + std::to_string(getpid()));
  const auto write = [&](const char* name, const char* text) {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream{root / name} << text;
  };
  write("proc/self/cgroup", "0::/a/b\n");
  write("sys/fs/cgroup/a/b/memory.max", "max\n");
  CHECK(cli::cgroup_memory_limit(root) == std::nullopt);
  write("sys/fs/cgroup/a/memory.max", "5000\n");
  CHECK(cli::cgroup_memory_limit(root) == 5000U);
  write("sys/fs/cgroup/a/b/memory.high", "4000\n");
  CHECK(cli::cgroup_memory_limit(root) == 4000U);
  write("proc/self/cgroup", "5:cpu:/a\n4:memory:/docker/x\n0::/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "7000\n");
  CHECK(cli::cgroup_memory_limit(root) == 7000U);
  std::filesystem::remove_all(root);
}

TEST_CASE("memory: reservations share half of the limit, and give back what they hold") {
  MemoryBudget budget{200};
  {
    MemoryReservation cache{MemoryUse::cache, budget};
    MemoryReservation sort{MemoryUse::sort, budget};
    CHECK(cache.try_resize(60));
    CHECK_FALSE(sort.try_resize(41));
    CHECK(sort.try_resize(40));
    sort.resize(90);
    CHECK(budget.available() == 0);
    CHECK(cache.try_resize(50));
    cache = std::move(sort);
    CHECK(budget.used(MemoryUse::cache) == 0);
    CHECK(budget.used(MemoryUse::sort) == 90);
  }
  CHECK(budget.used() == 0);
}
