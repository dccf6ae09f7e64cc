#include "cli/init_process.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

namespace ddb::cli {

namespace {

/// The terminal sends these to the child as well, and a second SIGINT would cut its orderly stop short.
bool is_from_keyboard(const siginfo_t& signal) { return signal.si_code == SI_KERNEL && signal.si_signo != SIGHUP; }

[[noreturn]] void run_init(pid_t child, const sigset_t& blocked) {
  for (;;) {
    siginfo_t signal{};
    if (::sigwaitinfo(&blocked, &signal) < 0) continue;
    if (signal.si_signo != SIGCHLD && !is_from_keyboard(signal)) ::kill(child, signal.si_signo);
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == child) ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
    }
  }
}

}  // namespace

Result<void> fork_if_init() {
  if (::getpid() != 1) return {};
  sigset_t blocked, before;
  ::sigemptyset(&blocked);
  for (const int number : {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH}) ::sigaddset(&blocked, number);
  ::signal(SIGCHLD, SIG_DFL);  // while it is ignored, children leave no status
  ::sigprocmask(SIG_BLOCK, &blocked, &before);
  const pid_t child = ::fork();
  if (child < 0)
    return fail(Code::io, std::string{"cannot create a process: "} + std::strerror(errno), "raise the container's process limit");
  if (child > 0) run_init(child, blocked);
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  return {};
}

}  // namespace ddb::cli
