#include "cli/log.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "cli/text.hpp"
#include "net/loop.hpp"
#include "wal/private_files.hpp"

namespace ddb::cli {

namespace {

uint64_t unix_millis_now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

const char* name(Level level) {
  switch (level) {
    case Level::debug: return "debug";
    case Level::info: return "info";
    case Level::warning: return "warning";
    case Level::error: return "error";
  }
  return "error";
}

}  // namespace

std::string as_event(std::string_view name, std::string_view line) {
  if (line.starts_with("event=")) return std::string{line};
  std::string event = fmt::format("event={} text=\"", name);
  for (const char c : line) event.append(c == '"' || c == '\\' ? 1 : 0, '\\') += c;
  return event += '"';
}

Log::~Log() {
  {
    const std::lock_guard lock{mutex_};
    ending_ = true;
    put_counts(Instant::max());
  }
  changed_.notify_one();
  if (counter_.joinable()) counter_.join();
  if (fd_ != STDERR_FILENO) close(fd_);
}

Result<void> Log::open(std::string path) {
  const int fd = wal::open_private(path, O_WRONLY | O_APPEND | O_CREAT);
  if (fd < 0) return fail(Code::cannot_create, fmt::format("cannot open the log {}: {}", path, std::strerror(errno)));
  const std::lock_guard lock{mutex_};
  const int old = std::exchange(fd_, fd);
  if (old != STDERR_FILENO) close(old);
  path_ = std::move(path);
  return {};
}

Result<void> Log::reopen() {
  std::unique_lock lock{mutex_};
  std::string path = path_;
  lock.unlock();
  if (path.empty()) return {};  // stderr is whoever started us
  return open(std::move(path));
}

void Log::write(Level level, std::string_view message) {
  if (level < least_) return;
  const std::lock_guard lock{mutex_};
  if (level == Level::error) put_counts(Instant::max());  // scripts look for it in the last line
  put(level, message);
}

void Log::count(Level level, std::string_view message) {
  if (level < least_) return;
  const std::lock_guard lock{mutex_};
  if (repeats_[level].admit(message, net::Loop::now(), unix_millis_now())) return put(level, message);
  if (!counter_.joinable()) counter_ = std::thread{[this] { put_counts_in_time(); }};
  changed_.notify_one();
}

void Log::put_counts_in_time() {
  std::unique_lock lock{mutex_};
  while (!ending_) {
    const Instant now = net::Loop::now();
    put_counts(now);
    Instant due = Instant::max();
    for (const auto& [level, repeats] : repeats_) due = std::min(due, repeats.next_due().value_or(due));
    if (due == Instant::max()) changed_.wait(lock);
    else changed_.wait_for(lock, due - now);
  }
}

void Log::put_counts(Instant now) {
  for (auto& [level, repeats] : repeats_) {
    for (const auto& count : repeats.take(now)) put(level, fmt::format("{} repeated={} last={}", count.line, count.times, utc(count.last_millis)));
  }
}

void Log::put(Level level, std::string_view message) {
  const std::string line = fmt::format("{} {} {}\n", utc(unix_millis_now()), name(level), one_line(message));
  [[maybe_unused]] const ssize_t written = ::write(fd_, line.data(), line.size());  // a log that cannot be written has nobody to tell
}

}  // namespace ddb::cli
