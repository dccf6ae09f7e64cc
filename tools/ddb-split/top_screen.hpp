// Full-screen use of a terminal, for ddb-split top.
#pragma once

#include <termios.h>

#include <string>

namespace ddb::split {

/// What was there comes back when it is destroyed.
class TopScreen {
 public:
  TopScreen();
  ~TopScreen();
  TopScreen(const TopScreen&) = delete;
  TopScreen& operator=(const TopScreen&) = delete;

  struct Size {
    size_t lines = 24;
    size_t columns = 80;
  };
  Size size() const;
  /// Lines that end in newlines, without control characters. What does not fit is left out. False: the terminal is gone.
  bool show(std::string_view text);
  /// q, Ctrl-C or Ctrl-D was pressed, or nobody can press anything any more. Does not wait.
  bool wants_end();

 private:
  termios before_{};
  bool has_keys_ = false;  // the standard input is this terminal's keyboard
};

}  // namespace ddb::split
