#include "cli/stop_signals.hpp"

#include <boost/asio/io_context.hpp>
#include <csignal>

namespace ddb::cli {

StopSignals::StopSignals() {
  loop_.on_signal({SIGTERM, SIGINT}, [this](int /*signal*/) { have_come_ = true; });
}

bool StopSignals::have_come() {
  loop_.io().poll();
  return have_come_;
}

}  // namespace ddb::cli
