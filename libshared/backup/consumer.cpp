#include "backup/consumer.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace ddb::backup {

namespace {

constexpr size_t buffered_bytes_max = 256 << 10;

}  // namespace

/// The command gets a batch without its last line.
Consumer::~Consumer() {
  out_.reset();
  if (child_ != nullptr) ::pclose(child_);
}

Result<void> Consumer::write(std::string_view lines) {
  buffer_ += lines;
  return buffer_.size() < buffered_bytes_max ? Result<void>{} : flush();
}

Result<void> Consumer::flush() {
  if (!out_ && command_.empty()) out_.emplace(STDOUT_FILENO, "standard output");
  if (!out_) {
    const auto ignored = ::signal(SIGPIPE, SIG_DFL);  // which the command would inherit
    child_ = ::popen(command_.c_str(), "we");
    ::signal(SIGPIPE, ignored);
    if (child_ == nullptr) return fail(Code::io, fmt::format("cannot run the command: {}", std::strerror(errno)));
    out_.emplace(::fcntl(::fileno(child_), F_DUPFD_CLOEXEC, STDERR_FILENO + 1), "to the command");
  }
  const auto written = connection_.aside([&] { return out_->write(buffer_); });
  buffer_.clear();
  // A command need not read its input: its exit status counts.
  return command_.empty() ? written : Result<void>{};
}

Result<void> Consumer::end_batch(std::string_view last_line) {
  const auto arrive = [&]() -> Result<void> {
    if (auto flushed = flush(); !flushed) return flushed;
    if (!confirms_ || !command_.empty()) return {};
    return connection_.aside([&] { return out_->is_regular() ? out_->sync() : out_->drain(); });
  };
  // A reader takes many lines at once, and deals with them afterwards.
  if (auto arrived = confirms_ && command_.empty() ? arrive() : Result<void>{}; !arrived) return arrived;
  buffer_ += last_line;
  if (auto arrived = arrive(); !arrived) return arrived;
  return command_.empty() ? Result<void>{} : end_command();
}

Result<void> Consumer::end_command() {
  out_.reset();
  return connection_.aside([&]() -> Result<void> {
    const int status = ::pclose(std::exchange(child_, nullptr));
    if (status == 0) return {};
    const bool exited = WIFEXITED(status);
    return fail(Code::failed,
                fmt::format("the command ended with {} {}", exited ? "status" : "signal",
                            exited ? WEXITSTATUS(status) : WTERMSIG(status)),
                confirms_ ? "the next run gives it these changes again" : "");
  });
}

}  // namespace ddb::backup
