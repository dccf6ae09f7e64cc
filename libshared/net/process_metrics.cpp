#include "net/process_metrics.hpp"

#include <dirent.h>
#include <sys/resource.h>

#include <ctime>

#include "base/memory_budget.hpp"
#include "net/certificate.hpp"
#include "net/keys.hpp"
#include "net/process_usage.hpp"

namespace ddb::net {

namespace {

const std::time_t process_start = std::time(nullptr);

uint64_t descriptors_max() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

uint64_t open_descriptors() {
  DIR* const all = opendir("/proc/self/fd");
  if (all == nullptr) return 0;
  uint64_t count = 0;
  while (const dirent* const entry = readdir(all)) count += entry->d_name[0] == '.' ? 0 : 1;
  closedir(all);
  return count - 1;  // without that of the listing
}

/// Of the keys in use, which may be older than the files.
void add_expiries(Exposition& out) {
  const KeysInUse keys = Keys::in_use() ? Keys::in_use()->current() : KeysInUse{};
  out.family(Exposition::Type::gauge, "ddb_certificate_expiry_timestamp_seconds", "When the certificate in use expires.");
  if (keys.can_serve()) out.sample({}, valid_until(keys.certificate()));
  out.family(Exposition::Type::gauge, "ddb_authority_expiry_timestamp_seconds",
             "When the authority of that certificate expires.");
  if (const auto end = keys.authority_expiry()) out.sample({}, *end);
}

}  // namespace

void add_process_metrics(Exposition& out) {
  const ProcessUsage usage = process_usage();
  out.counter("process_cpu_seconds_total", "Processor time of all threads.", in_seconds(usage.processor));
  out.gauge("process_resident_memory_bytes", "Resident memory, including mapped files.", usage.resident_bytes);
  out.gauge("ddb_memory_bytes", "Resident memory without files.", usage.anonymous_bytes);
  out.gauge("ddb_memory_limit_bytes", "The memory budget; 0 if there is none.", usage.memory_limit);
  out.family(Exposition::Type::gauge, "ddb_memory_reserved_bytes", "What large consumers hold of the budget.");
  for (size_t use = 0; use < memory_use_names.size(); ++use)
    out.sample({{"use", memory_use_names[use]}}, MemoryBudget::of_process().used(static_cast<MemoryUse>(use)));
  out.counter("ddb_disk_read_bytes_total", "Bytes read from disks, not from the kernel's cache.", usage.read_bytes);
  out.counter("ddb_disk_written_bytes_total", "Bytes written to files on disks.", usage.written_bytes);
  out.gauge("process_open_fds", "Open file descriptors.", open_descriptors());
  out.gauge("process_max_fds", "The limit of open file descriptors.", descriptors_max());
  out.gauge("process_start_time_seconds", "When the process started.", process_start);
  add_expiries(out);
}

}  // namespace ddb::net
