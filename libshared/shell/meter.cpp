#include "shell/meter.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>

#include "cli/progress.hpp"

namespace ddb::shell {

namespace {

constexpr std::chrono::milliseconds redraw{200};
constexpr std::chrono::seconds line_pause{10};

std::string time_text(double seconds) {
  const auto whole = static_cast<uint64_t>(seconds + 0.5);
  if (whole < 120) return fmt::format("{} s", whole);
  if (whole < 7200) return fmt::format("{} min", (whole + 30) / 60);
  return fmt::format("{} h {} min", whole / 3600, whole % 3600 / 60);
}

}  // namespace

std::string describe(const Amount& done, const Amount& all, double seconds) {
  std::string text;
  const auto add = [&](std::string_view part) { text += (text.empty() ? "" : ", ") + std::string{part}; };
  const auto megabytes = [](uint64_t bytes) { return fmt::format("{:.0f}", static_cast<double>(bytes) / 1e6); };
  if (done.rows > 0) add(all.rows > 0 ? fmt::format("{} of {} rows", done.rows, all.rows) : fmt::format("{} rows", done.rows));
  if (done.bytes > 0)
    add(all.bytes > 0 ? fmt::format("{} of {} MB", megabytes(done.bytes), megabytes(all.bytes)) : megabytes(done.bytes) + " MB");
  if (seconds <= 0) return text;
  if (done.rows > 0) add(fmt::format("{:.0f} rows/s", static_cast<double>(done.rows) / seconds));
  else if (done.bytes > 0) add(fmt::format("{:.1f} MB/s", static_cast<double>(done.bytes) / 1e6 / seconds));
  const bool by_rows = all.rows > 0 && done.rows > 0;
  const double part = by_rows         ? static_cast<double>(done.rows) / static_cast<double>(all.rows)
                      : all.bytes > 0 ? static_cast<double>(done.bytes) / static_cast<double>(all.bytes)
                                      : 0;
  if (part > 0 && part < 1) add(time_text(seconds / part - seconds) + " left");
  return text;
}

Meter::Meter(std::string label, bool lines)
    : label_{std::move(label)},
      lines_{lines},
      terminal_{!lines && isatty(STDERR_FILENO) == 1},
      next_{start_ + (lines ? Clock::duration{line_pause} : Clock::duration{redraw})} {}

void Meter::update(const Amount& done, const Amount& all) {
  if (!lines_ && (!terminal_ || cli::is_progress_held())) return;
  const auto now = Clock::now();
  if (now < next_) return;
  next_ = now + (lines_ ? Clock::duration{line_pause} : Clock::duration{redraw});
  const std::string text = describe(done, all, std::chrono::duration<double>(now - start_).count());
  fmt::print(stderr, fmt::runtime(lines_ ? "{}: {}\n" : "\r{}: {}\x1b[K"), label_, text);
  std::fflush(stderr);
  shown_ = terminal_;
}

void Meter::clear() {
  if (shown_) std::fputs("\r\x1b[K", stderr);
  shown_ = false;
}

}  // namespace ddb::shell
