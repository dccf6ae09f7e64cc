#include "shell/screen.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "cli/progress.hpp"

namespace ddb::shell {

namespace {

constexpr size_t held_bytes_max = 1 << 20;

/// $PAGER, or less where it is installed. Empty: the user wants none.
std::string pager() {
  if (const char* const chosen = std::getenv("PAGER"); chosen != nullptr) return chosen == std::string_view{"cat"} ? "" : chosen;
  return "if command -v less >/dev/null; then exec less; else exec cat; fi";
}

/// A terminal whose size nobody knows has none.
size_t lines_of_terminal() {
  winsize size{};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_row : 0;
}

}  // namespace

Screen::Screen(bool pages, std::function<void()> shows, net::Loop& loop, client::Fibers& fibers)
    : pages_{pages && !pager().empty()}, shows_{std::move(shows)}, loop_{loop}, fibers_{fibers} {}

void Screen::begin() {
  const size_t lines = pages_ ? lines_of_terminal() : 0;
  lines_max_ = lines > 2 ? lines - 1 : 0;
}

bool Screen::write(std::string_view text) { return take(text_.next(text)); }

bool Screen::take(std::string_view text) {
  if (pager_) return pager_->write(text);
  if (lines_max_ == 0) return show(text);
  held_ += text;
  lines_held_ += static_cast<size_t>(std::ranges::count(text, '\n'));
  if (lines_held_ < lines_max_ && held_.size() < held_bytes_max) return true;
  setenv("LESS", "FRSX", 0);  // as it is, long lines cut, and gone when it all fits
  shows_();
  auto started = Program::start(pager(), Program::Input::written, loop_, fibers_);
  if (started) pager_ = *std::move(started);
  else lines_max_ = 0;
  cli::hold_progress(pager_ != nullptr);
  return take(std::exchange(held_, {}));
}

void Screen::end() {
  (void)take(text_.rest());
  if (pager_) pager_->finish();
  else if (!held_.empty()) (void)show(held_);
  pager_.reset();
  cli::hold_progress(false);
  held_.clear();
  lines_held_ = 0;
}

bool Screen::show(std::string_view text) {
  shows_();
  return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0;
}

}  // namespace ddb::shell
