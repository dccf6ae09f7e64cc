// A child process that starts on request, and is terminated with its whole process group.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace ddb::oracle {

class Job {
 public:
  /// The process is made at once, before this one opens anything that the command would inherit.
  static Result<std::unique_ptr<Job>> prepare(const std::vector<std::string>& command);
  /// Kills what still runs.
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Runs the command, with `value` in the environment variable `name`.
  void start(const std::string& name, const std::string& value);
  void signal(int number) const;
  /// How the shell would tell it; nullopt: it runs, or was not started.
  std::optional<int> status();

 private:
  Job(pid_t process, int go) : process_{process}, go_{go} {}

  const pid_t process_;  // leads its process group
  int go_;               // closed: the command is not to begin any more, or has begun
  std::optional<int> status_;
};

}  // namespace ddb::oracle
