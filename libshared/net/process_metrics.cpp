#include "net/process_metrics.hpp"

#include <dirent.h>
#include <openssl/ssl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <optional>

#include "net/keys.hpp"

namespace ddb::net {

namespace {

const std::time_t process_start = std::time(nullptr);

double processor_seconds() {
  timespec used{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return used.tv_sec + used.tv_nsec / 1e9;
}

uint64_t resident_bytes() {
  uint64_t mapped = 0, resident = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident;
  return resident * sysconf(_SC_PAGESIZE);
}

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

/// Of the certificate in use, which may be older than the file.
std::optional<std::time_t> certificate_end() {
  const auto& keys = Keys::in_use();
  const auto context = keys ? keys->context() : nullptr;
  const X509* const certificate = context ? SSL_CTX_get0_certificate(context->native_handle()) : nullptr;
  std::tm end{};
  if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) return std::nullopt;
  return timegm(&end);
}

}  // namespace

void add_process_metrics(Exposition& out) {
  out.counter("process_cpu_seconds_total", "Processor time of all threads.", processor_seconds());
  out.gauge("process_resident_memory_bytes", "Resident memory, including mapped files.", resident_bytes());
  out.gauge("process_open_fds", "Open file descriptors.", open_descriptors());
  out.gauge("process_max_fds", "The limit of open file descriptors.", descriptors_max());
  out.gauge("process_start_time_seconds", "When the process started.", process_start);
  out.family(Exposition::Type::gauge, "ddb_certificate_expiry_timestamp_seconds", "When the certificate in use expires.");
  if (const auto end = certificate_end()) out.sample({}, *end);
}

}  // namespace ddb::net
