// A daemon's log: one line per event.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "base/result.hpp"
#include "cli/repeats.hpp"

namespace ddb::cli {

enum class Level : unsigned char { debug, info, warning, error };

/// `event=NAME text="SENTENCE"`, or `line` itself if it is an event already.
std::string as_event(std::string_view name, std::string_view line);

/// Lines of "2026-01-31T12:00:00.123Z info event=NAME key=value ..." (UTC), each one write(2), so that threads and processes
/// may share a file. Control characters in messages are escaped: a line is an event. Thread-safe.
class Log {
 public:
  /// To stderr.
  explicit Log(Level least = Level::info) : least_{least} {}
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  /// Appends to `path` from now on. Errors: cannot_create.
  Result<void> open(std::string path);

  /// Opens the path anew, after SIGHUP; keeps the old file if that fails.
  Result<void> reopen();

  void write(Level level, std::string_view message);
  /// The same, unless it comes again and again: then it is written now and then with " repeated=N last=TIME" behind it (see
  /// Repeats), by a thread that starts with the first such line, and at the latest before an error, or the log's end.
  void count(Level level, std::string_view message);
  void debug(std::string_view message) { write(Level::debug, message); }
  void info(std::string_view message) { write(Level::info, message); }
  void warning(std::string_view message) { count(Level::warning, message); }
  void error(std::string_view message) { write(Level::error, message); }

  /// The file of the moment, for a signal handler, which cannot wait for the mutex.
  int descriptor() const { return fd_; }

 private:
  // With the mutex held:
  void put(Level level, std::string_view message);
  void put_counts(Instant now);

  void put_counts_in_time();

  const Level least_;
  std::mutex mutex_;  // for all below
  int fd_ = 2;
  std::string path_;
  std::map<Level, Repeats> repeats_;
  std::condition_variable changed_;
  bool ending_ = false;
  std::thread counter_;
};

}  // namespace ddb::cli
