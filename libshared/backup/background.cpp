#include "backup/background.hpp"

#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>

namespace ddb::backup {

namespace {

constexpr int background_niceness = 10;     // a tenth of a server's share, so a backup also ends on a machine that is always busy
constexpr uint64_t slice_ns = 100'000'000;  // since Linux 6.12, a thread that wakes preempts one with a longer slice

/// struct sched_attr, which glibc does not declare.
struct Scheduling {
  uint32_t size = sizeof(Scheduling);
  uint32_t policy = SCHED_BATCH;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t runtime_ns = slice_ns;
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

bool has_autogroups() {
  int enabled = 0;
  std::ifstream{"/proc/sys/kernel/sched_autogroup_enabled"} >> enabled;
  return enabled != 0;
}

[[noreturn]] void end_as(int status) {
  if (WIFEXITED(status)) ::_exit(WEXITSTATUS(status));
  sigset_t none;
  ::sigemptyset(&none);
  ::prctl(PR_SET_DUMPABLE, 0);  // the child's core dump is the one to keep
  ::signal(WTERMSIG(status), SIG_DFL);
  ::raise(WTERMSIG(status));
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::_exit(128 + WTERMSIG(status));
}

/// `signals` are blocked.
[[noreturn]] void stand_in_for(pid_t child, const sigset_t& signals) {
  for (;;) {
    int number = 0, status = 0;
    ::sigwait(&signals, &number);
    if (::waitpid(child, &status, WNOHANG) == child) end_as(status);
    if (number == SIGCHLD) continue;
    // A process without a terminal ignores SIGTSTP.
    ::kill(child, number == SIGTSTP ? SIGSTOP : number);
    if (number == SIGTSTP) ::raise(SIGSTOP);
  }
}

/// False: it goes on in this process.
bool enter_own_session() {
  sigset_t signals, before;
  ::sigemptyset(&signals);
  for (const int number : {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGCONT}) ::sigaddset(&signals, number);
  ::signal(SIGCHLD, SIG_DFL);
  ::sigprocmask(SIG_BLOCK, &signals, &before);
  const pid_t parent = ::getpid(), child = ::fork();
  if (child > 0) stand_in_for(child, signals);
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  if (child < 0) return false;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::raise(SIGKILL);
  return ::setsid() > 0;
}

}  // namespace

void lower_thread_priority() {
  const Scheduling low{.nice = std::max(background_niceness, ::getpriority(PRIO_PROCESS, 0))};
  if (::sched_getscheduler(0) == SCHED_OTHER) ::syscall(SYS_sched_setattr, 0, &low, 0);
}

void run_in_background() {
  lower_thread_priority();
  if (has_autogroups() && enter_own_session()) std::ofstream{"/proc/self/autogroup"} << background_niceness;
}

}  // namespace ddb::backup
