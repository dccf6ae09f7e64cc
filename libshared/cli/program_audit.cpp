#include "cli/program_audit.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <memory>

#include "cli/log.hpp"
#include "cli/settings.hpp"
#include "cli/text.hpp"
#include "net/keys.hpp"
#include "net/log_pairs.hpp"

namespace ddb::cli {

namespace {

/// Never destroyed: programs written for SQLite run statements while they end.
Log* program_audit() {
  static Log* const log = []() -> Log* {
    const auto path = setting("DDB_AUDIT");
    if (!path) return nullptr;
    auto made = std::make_unique<Log>();
    const auto opened = made->open(*path);
    if (opened) return made.release();
    (void)std::fprintf(stderr, "%s: warning: nothing is audited: %s: check DDB_AUDIT\n", program_invocation_short_name,
                       one_line(opened.error().message).c_str());
    return nullptr;
  }();
  return log;
}

}  // namespace

bool has_program_audit() { return program_audit() != nullptr; }

void audit_program(std::string_view what, std::string_view pairs) {
  if (!has_program_audit()) return;
  const auto& keys = net::Keys::in_use();
  program_audit()->info(fmt::format("{} program={} pid={} uid={} key={} {}", what, net::log_value(program_invocation_short_name),
                                    ::getpid(), ::getuid(), keys && keys->loaded() ? net::log_value(keys->place()) : "none",
                                    pairs));
}

}  // namespace ddb::cli
