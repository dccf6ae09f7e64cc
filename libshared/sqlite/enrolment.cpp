#include "sqlite/enrolment.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "codec/archive.hpp"
#include "proto/stub_event.hpp"
#include "sqlite/answer.hpp"

namespace ddb::sqlite {

namespace {

using gateway::EnrolledPath;
using gateway::FileSettings;

constexpr uint64_t stub_event_interval_ms = 600'000;  // so that short-lived programs do not each write the metadata
constexpr size_t reported_paths_max = 1024;

/// Empty for a stub that somebody has written by hand.
std::string adopted_path(const Stub& stub) { return stub.file.substr(0, stub.file.rfind("-before")); }

bool is_enrolled(const FileSettings& settings, const Stub& stub, const std::string& path) {
  if (settings.paths.empty()) return stub.file.empty() || path == adopted_path(stub);
  return std::ranges::count(settings.paths, path, &EnrolledPath::path) > 0;
}

uint64_t nanoseconds_of(const statx_timestamp& time) { return static_cast<uint64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec; }

EnrolledPath stub_at(const std::string& path) {
  struct statx file{}, directory{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BASIC_STATS, &file) != 0 ||
      ::statx(AT_FDCWD, path.substr(0, path.rfind('/') + 1).c_str(), 0, STATX_INO | STATX_BTIME, &directory) != 0)
    return {.path = path};
  return {.path = path,
          .directory = mix(directory.stx_ino, nanoseconds_of(directory.stx_btime)),
          .changed_ns = nanoseconds_of(file.stx_ctime),
          .rights = mix(mix(file.stx_mode, file.stx_uid), file.stx_gid)};
}

/// An event that cannot be stored must not stop the program.
void record_stub_event(env::Meta& meta, env::Kv& kv, const std::string& name, const std::string& line) {
  std::array<char, 256> host{};
  (void)::gethostname(host.data(), host.size() - 1);
  const proto::StubEvent event{kv.now().value_or(Timestamp{}).millis(), name, fmt::format("on {}, {}", host.data(), line)};
  const Bytes key = fmt::format("{}{}", proto::stub_event_prefix, mix(0, event.text) % proto::stub_event_slots);
  for (const env::MetaEntry& entry : meta.range(key, {}).value_or(env::MetaRange{}).entries) {
    const auto last = codec::decode<proto::StubEvent>(entry.value);
    if (last && last->text == event.text && event.millis < last->millis + stub_event_interval_ms) return;
  }
  (void)meta.txn({}, {{key, codec::encode(event), {}, {}}});
}

void warn_of_stub(env::Meta& meta, env::Kv& kv, const std::string& name, const std::string& line) {
  std::fprintf(stderr, "ddb-sqlite: warning: %s\n", line.c_str());
  record_stub_event(meta, kv, name, line);
}

/// A copy has the same bytes, and may keep inode and mtime, so only ctime tells. A new owner or mode explains a new ctime.
void report_overwriting(gateway::OpenDatabase& database, env::Kv& kv, const std::string& path) {
  const EnrolledPath now = stub_at(path);
  const auto is_outdated = [&](const EnrolledPath& one) {
    return one.path == path && one.directory == now.directory && one != now;
  };
  if (std::ranges::none_of(database.file_settings().paths, is_outdated)) return;
  bool is_overwritten = false;
  (void)database.change_file_settings([&](FileSettings& settings) {
    const auto known = std::ranges::find_if(settings.paths, is_outdated);
    is_overwritten = known != settings.paths.end() && std::exchange(*known, now).rights == now.rights;
  });
  if (!is_overwritten) return;
  warn_of_stub(
      database.meta(), kv, "stub_overwritten",
      fmt::format("the stub {} was overwritten or touched, which restores nothing in database {}: see ddb-moving(7) for backups",
                  path, database.name()));
}

}  // namespace

void enrol(FileSettings& settings, const Stub& stub, const std::string& path) {
  if (settings.paths.empty() && !stub.file.empty()) settings.paths.push_back({.path = adopted_path(stub)});
  std::erase_if(settings.paths, [&](const EnrolledPath& one) { return one.path == path; });
  settings.paths.push_back(stub_at(path));
}

Result<void> check_enrolled(const FileSettings& settings, const Stub& stub, const std::string& path) {
  if (!settings.refuses_other_paths || is_enrolled(settings, stub, path)) return {};
  return fail(Code::refused, path + " is a copied stub and no backup: it would open the live database " + stub.database,
              "if that is meant, run ddb-sqlite enrol on it");
}

Result<void> admit_stub(gateway::OpenDatabase& database, env::Kv& kv, const Stub& stub, const std::string& path,
                        std::set<std::string>& reported) {
  if (is_enrolled(database.file_settings(), stub, path)) return report_overwriting(database, kv, path), Result<void>{};
  auto admitted = check_enrolled(database.file_settings(), stub, path);
  if (reported.size() == reported_paths_max) reported.clear();
  if (!reported.insert(path).second) return admitted;
  const std::string opens = fmt::format(
      "{} is a copied stub and no backup: it opens the live database {}: if that is meant, run ddb-sqlite enrol on it", path,
      stub.database);
  if (admitted) warn_of_stub(database.meta(), kv, "stub_copied", opens);
  else record_stub_event(database.meta(), kv, "stub_refused", to_string(admitted.error()));
  return admitted;
}

}  // namespace ddb::sqlite
