#include "move/child.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "move/failure.hpp"

namespace ddb::move {

namespace {

constexpr int exit_not_run = 127;

}  // namespace

Child::Child(std::vector<std::string> command) : name_{command.at(0)} {
  std::vector<char*> arguments;
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  int ends[2]{-1, -1};
  const int errors = ::memfd_create("errors", MFD_CLOEXEC);
  errors_.reset(::fdopen(errors, "r"));
  if (errors_ && ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0) socket_.reset(::fdopen(ends[0], "r"));
  const pid_t parent = ::getpid();
  if (socket_) pid_ = ::fork();
  if (pid_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() == parent && ::dup2(ends[1], STDOUT_FILENO) >= 0 && ::dup2(errors, STDERR_FILENO) >= 0)
      ::execvp(arguments[0], arguments.data());
    ::_exit(exit_not_run);
  }
  const int why = errno;
  ::close(ends[1]);
  if (pid_ < 0) stop(Code::io, "cannot run " + name_ + ": " + std::strerror(why));
}

Child::~Child() {
  socket_.reset();
  if (pid_ > 0 && ::kill(pid_, SIGTERM) == 0) ::waitpid(pid_, nullptr, 0);
}

std::string Child::read_all() {
  while (read_more()) continue;
  return buffer_;
}

std::optional<std::string> Child::read_line(std::chrono::milliseconds wait) {
  size_t end = buffer_.find('\n', taken_);
  while (end == std::string::npos) {
    const size_t searched = buffer_.erase(0, std::exchange(taken_, 0)).size();
    pollfd input{::fileno(socket_.get()), POLLIN, 0};
    if (::poll(&input, 1, wait.count()) <= 0) return std::nullopt;
    if (!read_more()) stop(Code::try_again, name_ + " has ended");
    end = buffer_.find('\n', searched);
  }
  const size_t begin = std::exchange(taken_, end + 1);
  return buffer_.substr(begin, end - begin);
}

/// If the process has ended, the next read says why.
void Child::reply(std::string_view text) { ::send(::fileno(socket_.get()), text.data(), text.size(), MSG_NOSIGNAL); }

bool Child::read_more() {
  std::array<char, 65536> bytes;
  if (const ssize_t size = ::read(::fileno(socket_.get()), bytes.data(), bytes.size()); size > 0) {
    buffer_.append(bytes.data(), size);
    return true;
  }
  int status = 0;
  ::waitpid(std::exchange(pid_, -1), &status, 0);
  if (status == 0) return false;
  if (WIFSIGNALED(status)) stop(Code::try_again, name_ + " was killed");
  status = WEXITSTATUS(status);
  if (status == exit_not_run) stop(Code::not_found, "cannot run " + name_, "install it");
  std::string words(bytes.data(), std::max<ssize_t>(::pread(::fileno(errors_.get()), bytes.data(), bytes.size(), 0) - 1, 0));
  std::ranges::replace(words, '\n', ' ');
  stop(status == EX_UNAVAILABLE || status == EX_TEMPFAIL ? Code::try_again : Code::failed,
       words.empty() ? name_ + " has failed" : words);
}

}  // namespace ddb::move
