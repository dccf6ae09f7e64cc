#include "cli/crash_report.hpp"

#include <cxxabi.h>
#include <fcntl.h>
#include <link.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <unwind.h>

#include <array>
#include <atomic>
#include <boost/system/system_error.hpp>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <exception>
#include <system_error>
#include <vector>

#include "base/crash_context.hpp"
#include "net/signal_stack.hpp"
#include "proto/version.hpp"

namespace ddb::cli {

namespace {

constexpr unsigned report_seconds_max = 10;  // a log on a hung disk must not keep a crashed server alive
constexpr uint64_t crash_frames_max = 64;
constexpr size_t recorded_bytes_max = 500;  // server::EventHistory skips longer lines
constexpr int hung_up_descriptors_max = 1 << 16;

struct FatalSignal {
  int number;
  const char* name;
  struct sigaction before{};
};

/// A program or library in memory.
struct LoadedCode {
  std::string name;
  uintptr_t base;
  uintptr_t begin;
  uintptr_t end;
};

/// The handlers of fatal signals, while it exists. All that runs in them is async-signal-safe.
class CrashReporter {
 public:
  explicit CrashReporter(const Log& log) : log_{log} {
    ::dl_iterate_phdr(note_code, this);
    // The first walk of a stack initializes the unwinder, which takes a lock.
    _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_NO_REASON; }, nullptr);
    active = this;
    struct sigaction action{};
    action.sa_sigaction = [](int, siginfo_t* signal, void*) { active->die(*signal); };
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    // With its signal blocked, a fault of the handler itself ends the process at once.
    ::sigfillset(&action.sa_mask);
    ::sigdelset(&action.sa_mask, SIGALRM);
    for (FatalSignal& signal : signals_) ::sigaction(signal.number, &action, &signal.before);
    are_crashes_reported = true;
  }
  ~CrashReporter() {
    are_crashes_reported = false;
    std::set_terminate(terminate_before_);
    restore_signals();
    active = nullptr;
  }
  CrashReporter(const CrashReporter&) = delete;
  CrashReporter& operator=(const CrashReporter&) = delete;

  void record_in(const std::string& path) {
    has_record_ = false;
    record_ = path;
    has_record_ = true;
  }

  static inline CrashReporter* active = nullptr;

 private:
  static int note_code(dl_phdr_info* object, size_t /*size*/, void* self) {
    const std::string_view path = object->dlpi_name[0] != '\0' ? object->dlpi_name : program_invocation_name;
    for (size_t i = 0; i < object->dlpi_phnum; ++i) {
      const auto& segment = object->dlpi_phdr[i];
      if (segment.p_type != PT_LOAD || (segment.p_flags & PF_X) == 0) continue;
      const uintptr_t begin = object->dlpi_addr + segment.p_vaddr;
      static_cast<CrashReporter*>(self)->code_.push_back(
          {std::string{path.substr(path.rfind('/') + 1)}, object->dlpi_addr, begin, begin + segment.p_memsz});
    }
    return 0;
  }

  /// It names only the type of an exception, because the message may quote a user's value.
  [[noreturn]] static void terminate() {
    const std::type_info* const type = abi::__cxa_current_exception_type();
    if (type == nullptr) std::abort();
    const char* const name = abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr);
    const CrashScope scope{[&, work = crash_context](CrashLine& line) {
      line.add(" exception=\"").add_escaped(name != nullptr ? name : type->name()).add("\"");
      describe_crash(work, line);
    }};
    std::abort();
  }

  void die(siginfo_t& signal) {
    while (is_dying_.test_and_set()) ::pause();  // another thread has crashed first, and will end the process
    ::alarm(report_seconds_max);
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    millis_ = (static_cast<uint64_t>(now.tv_sec) * 1000) + (static_cast<uint64_t>(now.tv_nsec) / 1'000'000);
    const CrashLine event = event_of(signal);
    log(event);
    record(event);
    _Unwind_Backtrace(log_frame, this);  // last, because a damaged stack makes it fault
    hang_up();
    ::alarm(0);
    // The signal arrives again when the handler returns, with its details and at the place of the fault.
    restore_signals();
    if (::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::syscall(SYS_gettid), signal.si_signo, &signal) != 0)
      (void)std::raise(signal.si_signo);
  }

  /// The address of a fault is left out: it may be a user's value that was taken for a pointer.
  CrashLine event_of(const siginfo_t& signal) const {
    CrashLine event;
    for (const FatalSignal& one : signals_)
      if (one.number == signal.si_signo) event.add("event=crashed signal=").add(one.name);
    event.add(" version=").add(proto::program_version);
    if (signal.si_code <= 0 && signal.si_pid != ::getpid()) event.add(" sender=").add_number(signal.si_pid);
    describe_crash(crash_context, event);
    return event;
  }

  static _Unwind_Reason_Code log_frame(_Unwind_Context* frame, void* self) {
    CrashReporter& reporter = *static_cast<CrashReporter*>(self);
    int is_interrupted = 0;
    uintptr_t address = _Unwind_GetIPInfo(frame, &is_interrupted);
    if (reporter.frames_ == 0 && is_interrupted == 0) return _URC_NO_REASON;  // it is the handler's
    if (address == 0 && is_interrupted == 0) return _URC_END_OF_STACK;
    if (is_interrupted == 0) --address;  // a return address may lie behind its function
    CrashLine line;
    line.add("event=crash_frame number=").add_number(reporter.frames_++).add(" at=");
    for (const LoadedCode& code : reporter.code_) {
      if (address < code.begin || address >= code.end) continue;
      line.add_escaped(code.name).add("+");
      address -= code.base;
      break;
    }
    reporter.log(line.add("0x").add_number(address, 1, 16));
    return reporter.frames_ < crash_frames_max ? _URC_NO_REASON : _URC_END_OF_STACK;
  }

  /// As Log::error(), whose mutex the dying thread may hold.
  void log(const CrashLine& event) const {
    using namespace std::chrono;
    constexpr size_t event_bytes_max = 2000;  // leaves room for the time and the line's end
    const year_month_day date{floor<days>(sys_time<milliseconds>{milliseconds{millis_}})};
    CrashLine line;
    line.add_number(static_cast<int>(date.year()), 4).add("-").add_number(static_cast<unsigned>(date.month()), 2).add("-");
    line.add_number(static_cast<unsigned>(date.day()), 2).add("T").add_number(millis_ / 3'600'000 % 24, 2).add(":");
    line.add_number(millis_ / 60'000 % 60, 2).add(":").add_number(millis_ / 1000 % 60, 2).add(".").add_number(millis_ % 1000, 3);
    write_line(log_.descriptor(), line.add("Z error ").add(event.text().substr(0, event_bytes_max)));
  }

  /// The file may be in a directory that all can write to, where another user may have put something under its name.
  void record(const CrashLine& event) const {
    if (!has_record_) return;
    const int file = ::open(record_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    struct stat status{};
    if (file < 0 || ::fstat(file, &status) != 0 || status.st_uid != ::geteuid()) return;
    CrashLine line;
    write_line(file, line.add("\n").add_number(millis_).add(" warning ").add(event.text().substr(0, recorded_bytes_max)));
  }

  static void write_line(int file, CrashLine& line) {
    const std::string_view text = line.add("\n").text();
    [[maybe_unused]] const ssize_t written = ::write(file, text.data(), text.size());
  }

  /// A core dump can take many seconds. With its connections open, the server would seem merely slow meanwhile (PD1).
  static void hang_up() {
    for (int descriptor = STDERR_FILENO + 1; descriptor < hung_up_descriptors_max; ++descriptor)
      ::shutdown(descriptor, SHUT_RDWR);
  }

  void restore_signals() {
    for (FatalSignal& signal : signals_) {
      if (signal.before.sa_handler == SIG_IGN) signal.before.sa_handler = SIG_DFL;
      ::sigaction(signal.number, &signal.before, nullptr);
    }
  }

  const Log& log_;
  std::array<FatalSignal, 5> signals_{
      {{SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"}, {SIGILL, "SIGILL"}, {SIGFPE, "SIGFPE"}, {SIGABRT, "SIGABRT"}}};
  const std::terminate_handler terminate_before_ = std::set_terminate(terminate);
  std::vector<LoadedCode> code_;  // as of the start, because the loader's own list has a lock
  std::string record_;
  std::atomic<bool> has_record_ = false;
  std::atomic_flag is_dying_;
  uint64_t millis_ = 0;  // of the crash, since 1970
  uint64_t frames_ = 0;  // logged so far
};

[[gnu::noinline]] Result<void> catch_system_errors(const std::function<Result<void>()>& serve) {
  try {
    return serve();
  } catch (const std::system_error& error) {
    return fail(Code::io, error.what());
  } catch (const boost::system::system_error& error) {
    return fail(Code::io, error.what());
  }
}

/// Marks its frame as the outermost, as the C library does for a thread. So an exception finds no handler in its callers, and ends
/// the process where it is thrown, with the stack that explains it.
[[gnu::noinline]] Result<void> run_as_outermost_frame(const std::function<Result<void>()>& serve) {
#if defined(__x86_64__)
  asm volatile(".cfi_undefined rip" ::: "memory");
#elif defined(__aarch64__)
  asm volatile(".cfi_undefined x30" ::: "memory");
#endif
  auto served = catch_system_errors(serve);
  asm volatile("" ::: "memory");  // a tail call would remove the frame
  return served;
}

}  // namespace

Result<void> report_crashes(const Log& log, const std::function<Result<void>()>& serve) {
  net::SignalStack stack;
  CrashReporter reporter{log};
  return run_as_outermost_frame(serve);
}

void record_crashes_in(const std::string& path) { CrashReporter::active->record_in(path); }

}  // namespace ddb::cli
