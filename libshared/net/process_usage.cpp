#include "net/process_usage.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <fstream>

#include "base/memory_budget.hpp"

namespace ddb::net {

ProcessUsage process_usage() {
  constexpr uint64_t block_bytes = 512;
  const auto duration = [](const timeval& time) { return std::chrono::seconds{time.tv_sec} + Duration{time.tv_usec}; };
  const uint64_t page_bytes = sysconf(_SC_PAGESIZE), limit = MemoryBudget::of_process().limit();
  uint64_t mapped = 0, resident = 0, of_files = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident >> of_files;
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  return {.resident_bytes = resident * page_bytes,
          .anonymous_bytes = (resident - of_files) * page_bytes,
          .memory_limit = limit == MemoryBudget::unlimited ? 0 : limit,
          .processor = duration(used.ru_utime) + duration(used.ru_stime),
          .read_bytes = used.ru_inblock * block_bytes,
          .written_bytes = used.ru_oublock * block_bytes};
}

}  // namespace ddb::net
