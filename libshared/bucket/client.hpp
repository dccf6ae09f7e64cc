// Calls a bucket's server: repeats what may pass, renews credentials, and pages through lists.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "bucket/transport.hpp"
#include "env/clock.hpp"

namespace ddb::bucket {

/// Thread-safe; calls block. Errors name the file, and have the codes of check_reply(); all but not_found and exists have the detail
/// backup::storage_away.
class Client {
 public:
  using Runner = std::function<Result<void>(const std::function<Result<void>()>& blocking)>;

  Client(Environment environment, Settings settings) : environment_{std::move(environment)}, settings_{std::move(settings)} {}

  const Settings& settings() const { return settings_; }
  /// "s3://bucket/prefix/file"
  std::string path_of(const std::string& file) const;
  /// From now on, the calls of this thread are run by `runner`. Call it before other threads use the client.
  void run_by(Runner runner);

  Result<Reply> call(const Request& request);
  /// The sizes of the files directly under the prefix whose names begin with `start`. Those that sort before `after`
  /// may be left out.
  Result<std::map<std::string, uint64_t>> list_files(const std::string& start, const std::string& after = {});
  /// The files of the unfinished uploads directly under the prefix, each with an upload's id.
  Result<std::multimap<std::string, std::string>> list_uploads();

  /// For how long requests have failed or waited without any call ending. The first attempt of a large transfer does not count.
  Duration silence() const;

  /// An error about a reply that breaks the protocol.
  std::unexpected<Error> misbehaves(const std::string& file, const std::string& how) const;

 private:
  void begin_silence();
  Result<Reply> persist(Request request);
  Result<Reply> attempt(const Request& request, const Credentials& credentials);
  Result<Credentials> current_credentials(bool rereads);
  Result<void> page_through(Request request, const std::map<std::string, std::string>& markers,
                            const std::function<Result<void>(const std::string& file, const Element& entry)>& visit);

  const Environment environment_;
  const Settings settings_;
  Runner runner_;
  std::thread::id runners_thread_;
  std::atomic<bool> has_conditions_ = true;                            // the server has not refused Request::if_absent
  std::atomic<std::chrono::steady_clock::time_point> silent_since_{};  // zero: there is no silence
  std::mutex mutex_;                                                   // of what follows
  std::optional<Credentials> credentials_;
  std::vector<std::unique_ptr<Transport>> idle_;
};

}  // namespace ddb::bucket
