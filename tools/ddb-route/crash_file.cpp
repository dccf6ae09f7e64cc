#include "crash_file.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <optional>
#include <utility>

#include "cli/crash_report.hpp"
#include "client/reported_event.hpp"
#include "status/crashes.hpp"

namespace ddb::route {

namespace {

/// Under systemd, the temporary directory does not outlast the process.
std::string crash_directory() {
  for (const char* const name : {"STATE_DIRECTORY", "TMPDIR"}) {
    const char* const value = std::getenv(name);
    const std::string directories = value != nullptr ? value : "";
    if (!directories.empty()) return directories.substr(0, directories.find(':'));
  }
  return "/tmp";
}

/// Another user may have put a file there.
std::optional<proto::Event> last_crash_in(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_uid != ::geteuid()) return std::nullopt;
  std::optional<proto::Event> last;
  std::ifstream file{path};
  std::string level;
  for (proto::Event event; file >> event.millis >> level >> std::ws && std::getline(file, event.line);) last = event;
  return last;
}

}  // namespace

void take_over_crash_file(client::OracleClient& oracle, const std::string& address) {
  const std::string path = fmt::format("{}/ddb-route-{:x}-{:x}.crash", crash_directory(), oracle.identity().cluster,
                                       std::hash<std::string>{}(address));
  if (const auto crashed = last_crash_in(path)) {
    client::report_event(oracle, address, status::gateway_crash_event(address, *crashed), [path](const Result<void>& stored) {
      if (stored) ::unlink(path.c_str());
    });
  }
  cli::record_crashes_in(path);
}

}  // namespace ddb::route
