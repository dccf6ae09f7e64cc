// Crashes of child processes, and what they log. The cases are here because they need fibers and shapes too.
#include "cli/crash_report.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <system_error>
#include <thread>

#include "base/assert.hpp"
#include "client/fiber.hpp"
#include "gateway/statement_shape.hpp"
#include "net/signal_stack.hpp"
#include "unit/lmdb/scratch.hpp"

using namespace ddb;
using gateway::Protocol;

namespace {

struct Death {
  int status = 0;
  std::string log{};
  std::string record{};

  int signal() const { return WIFSIGNALED(status) ? WTERMSIG(status) : 0; }
  std::string event() const { return log.substr(0, log.find('\n')); }
  /// The event comes first, and then a line for each.
  ptrdiff_t frames() const { return std::ranges::count(log, '\n') - 1; }
};

/// Runs `work` as a server in a child process, where `before` has been the handler of SIGSEGV.
Death death_of(const std::function<void()>& work, void (*before)(int) = SIG_DFL) {
  const test::Scratch scratch;
  const pid_t child = ::fork();
  if (child == 0) {
    const rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::dup2(::open("/dev/null", O_WRONLY), STDERR_FILENO);
    for (const int number : {SIGBUS, SIGILL, SIGFPE, SIGABRT}) (void)std::signal(number, SIG_DFL);
    (void)std::signal(SIGSEGV, before);
    cli::Log log;
    (void)log.open(scratch.path() + "/log");
    const auto served = cli::report_crashes(log, [&]() -> Result<void> {
      cli::record_crashes_in(scratch.path() + "/record");
      work();
      return {};
    });
    ::_exit(served ? 0 : 74);
  }
  Death death;
  REQUIRE(::waitpid(child, &death.status, 0) == child);
  death.log = (std::ostringstream{} << std::ifstream{scratch.path() + "/log"}.rdbuf()).str();
  death.record = (std::ostringstream{} << std::ifstream{scratch.path() + "/record"}.rdbuf()).str();
  return death;
}

/// Another statement waits in a fiber of its own meanwhile.
void run_in_statement(const std::function<void()>& work) {
  net::Loop loop;
  client::Fibers fibers{loop};
  const auto turn = std::make_shared<client::Scheduler::Parking>();
  fibers.spawn([&] {
    const auto scope = gateway::statement_crash_scope("DELETE FROM card WHERE pin = 'secret'", Protocol::rpc);
    fibers.park(turn);
    work();
  });
  fibers.spawn([&] {
    const auto scope = gateway::statement_crash_scope("SELECT innocent", Protocol::rpc);
    turn->wake();
    fibers.park(std::make_shared<client::Scheduler::Parking>());
  });
  loop.run();
}

int overflow_stack(const volatile int* outer) {
  const volatile int depth = *outer + 1;
  return depth < 0 ? 0 : overflow_stack(&depth) + depth;
}

void overflow_stack_now() {
  const int depth = 0;
  overflow_stack(&depth);
}

std::string crash_shape(std::string_view statement, Protocol protocol) {
  CrashLine line;
  gateway::add_crash_shape(line, statement, protocol);
  return std::string{line.text()};
}

}  // namespace

TEST_CASE("crash: each fatal signal is logged with the work and a stack, and then ends the process") {
  for (const auto& [number, name] :
       {std::pair{SIGSEGV, "SEGV"}, {SIGBUS, "BUS"}, {SIGILL, "ILL"}, {SIGFPE, "FPE"}, {SIGABRT, "ABRT"}}) {
    const Death death = death_of([&] {
      const auto scope = request_crash_scope("commit", 7);
      (void)std::raise(number);
    });
    CHECK(death.signal() == number);
    CHECK(death.event().contains(std::string{"Z error event=crashed signal=SIG"} + name));
    CHECK(death.event().ends_with(" request=commit range=7"));
    CHECK(death.frames() > 3);
    CHECK(death.record.ends_with(death.event().substr(death.event().find(" event=")) + "\n"));
  }
}

TEST_CASE("crash: a fiber reports its own statement, without values") {
  Death death;
  SUBCASE("a stack overflow") {
    death = death_of([] { run_in_statement(overflow_stack_now); });
    CHECK(death.signal() == SIGSEGV);
    CHECK(death.frames() == 64);
  }
  SUBCASE("an assertion") {
    death = death_of([] { run_in_statement([] { DDB_ASSERT(::getpid() == 0); }); });
    CHECK(death.signal() == SIGABRT);
    CHECK(death.event().contains("assertion=\"::getpid() == 0, at "));
  }
  SUBCASE("an exception") {
    death = death_of([] { run_in_statement([] { throw std::out_of_range{"secret"}; }); });
    CHECK(death.signal() == SIGABRT);
    CHECK(death.event().contains("exception=\"std::out_of_range\""));
  }
  CHECK(death.event().ends_with(" statement=\"DELETE FROM card WHERE pin = ?\""));
  CHECK(death.frames() > 3);
  CHECK_FALSE(death.log.contains("secret"));
}

TEST_CASE("crash: the stack of another thread overflows") {
  const Death death = death_of([] {
    std::thread{[] {
      net::SignalStack stack;
      overflow_stack_now();
    }}.join();
  });
  CHECK(death.signal() == SIGSEGV);
  CHECK(death.frames() == 64);
}

TEST_CASE("crash: an exception is reported where it is thrown, unless a system call has failed") {
  const Death death = death_of([] {
    const auto scope = request_crash_scope("read");
    throw std::bad_alloc{};
  });
  CHECK(death.event().ends_with(" exception=\"std::bad_alloc\" request=read"));
  const Death failure = death_of([] { throw std::system_error{EMFILE, std::generic_category()}; });
  CHECK(WEXITSTATUS(failure.status) == 74);
  CHECK(failure.log.empty());
}

TEST_CASE("crash: an earlier handler, such as a sanitizer's, gets the signal afterwards") {
  const Death death = death_of([] { (void)std::raise(SIGSEGV); }, [](int) { ::_exit(23); });
  CHECK(WEXITSTATUS(death.status) == 23);
  CHECK(death.event().contains("signal=SIGSEGV"));
}

TEST_CASE("crash: a shape hides what may be a value in its dialect, and is bounded") {
  CHECK(crash_shape("SELECT \"a\", E'x\\'y', $t$ z $t$, -1.5e3 /* note */ FROM t -- more", Protocol::postgresql) ==
        R"( statement="SELECT \"a\", ?, ?, -? FROM t")");
  CHECK(crash_shape(R"(SELECT t."a" FROM "t" WHERE b = "x" OR c IS DISTINCT FROM "y" OR d = x'00' OR e = 'cut)", Protocol::rpc) ==
        R"( statement="SELECT t.\"a\" FROM \"t\" WHERE b = ? OR c IS DISTINCT FROM ? OR d = ? OR e = ?")");
  CHECK(crash_shape("ALTER ROLE r PASSWORD unquoted", Protocol::postgresql) == R"( statement="ALTER ROLE r PASSWORD ?")");
  const std::string cut = crash_shape(std::string(100'000, '('), Protocol::http);
  CHECK(cut.size() < 1100);
  CHECK(cut.ends_with('"'));
}
