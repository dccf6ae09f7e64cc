// From an empty process to a serving one, and back: log, signals, and the loop of a server.
#pragma once

#include <unistd.h>

#include <csignal>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/crash_report.hpp"
#include "cli/key_watch.hpp"
#include "cli/log.hpp"
#include "cli/ready.hpp"
#include "cli/stop_signals.hpp"
#include "cli/tool.hpp"
#include "net/keys.hpp"
#include "net/loop.hpp"
#include "server/events.hpp"

namespace ddb::cli {

/// One without an event=stopped before it tells that the process was killed.
inline void tell_started(Log& log) { log.info(std::string{"event=started version="} + version + " pid=" + std::to_string(getpid())); }

/// Before a server connects to anybody: errors as of net::Keys::serve().
inline Result<void> prepare_keys(Log& log, bool insecure) {
  const auto& keys = net::Keys::in_use();
  if (!keys) return {};
  if (insecure) keys->allow_plain();
  if (auto fit = keys->serve(); !fit) return fit;
  tell_key_concern(log);
  return {};
}

/// SIGTERM and SIGINT end a daemon in order, by `stop`, a second one by `stop_now`; SIGHUP reopens the log and reads the keys anew. Log and keys must outlive the loop's run.
inline void obey_signals(net::Loop& loop, Log& log, KeyWatch& keys, const std::string& farewell, std::function<void()> stop, std::function<void()> stop_now) {
  loop.on_signal({SIGTERM, SIGINT, SIGHUP}, [&log, &keys, farewell, stop = std::move(stop), stop_now = std::move(stop_now), stopping = false](int signal) mutable {
    if (signal == SIGHUP) {
      if (const auto reopened = log.reopen(); !reopened) log.warning(as_event("trouble", to_string(reopened.error())));
      keys.reload();
      return;
    }
    log.info(as_event("stopping", farewell));
    tell_stopping();
    std::exchange(stopping, true) ? stop_now() : stop();
  });
}

/// What a server tells goes to the log, which must outlive it.
inline server::Events events_in(Log& log, std::function<void(const Error&)> failed) {
  return {.info = [&log](const std::string& line) { log.count(Level::info, as_event("note", line)); },
          .warning = [&log](const std::string& line) { log.warning(as_event("trouble", line)); },
          .failed = std::move(failed),
          .story = [&log](bool trouble, const std::string& line) { log.count(trouble ? Level::warning : Level::info, line); }};
}

/// A server that needs nothing but a loop.
class Daemon {
 public:
  /// `log`: file; empty: stderr. `spin`: as net::Loop::set_spin(). `directory`: of the store whose events get a crash; empty: none.
  Daemon(std::string log, Duration spin, std::string directory = {}) : path_{std::move(log)}, spin_{spin}, directory_{std::move(directory)} {}

  /// `Server` as server::NodeStores is. Returns when it has stopped or failed. One that finds its data damaged and can mend them goes on
  /// after that, in the same process, unless it was told to stop.
  template <class Server, class Options>
  Result<void> run(const Options& options, const std::string& farewell) {
    ignore_hangups();
    if (!path_.empty()) {
      if (auto opened = log_.open(path_); !opened) return opened;
    }
    if (auto fit = prepare_keys(log_, options.insecure); !fit) return fit;
    return report_crashes(log_, [&] { return live_and_mend<Server>(options, farewell); });
  }

 private:
  template <class Server, class Options>
  Result<void> live_and_mend(const Options& options, const std::string& farewell) {
    if (!directory_.empty()) record_crashes_in(directory_ + "/events");
    for (;;) {
      std::optional<StopSignals> signals{std::in_place};
      auto ended = live<Server>(options, farewell);
      const bool is_told_to_stop = signals->have_come();
      signals.reset();  // mending may take long, and a signal may end it at any point
      ignore_hangups();
      if (ended || ended.error().code != Code::bad_data) return ended;
      if constexpr (requires { Server::mend(options, server::Events{}, Error{}); }) {
        const auto mended = Server::mend(options, {.warning = [this](const std::string& line) { log_.warning(as_event("trouble", line)); }, .failed = {}}, ended.error());
        if (!mended) return std::unexpected(mended.error());
        if (*mended && is_told_to_stop) return log_.info("event=stopped"), Result<void>{};
        if (*mended) continue;
      }
      return ended;
    }
  }

  template <class Server, class Options>
  Result<void> live(const Options& options, const std::string& farewell) {
    net::Loop loop;
    loop.set_spin(spin_);
    std::optional<Error> failed;
    const auto fail_with = [&](const Error& error) {
      failed = error;
      loop.stop();
    };
    Result<std::unique_ptr<Server>> server;
    KeyWatch keys{loop, log_};
    // Signals wait until the loop runs. Opening a store takes a while, and its port answers before that is done.
    obey_signals(loop, log_, keys, farewell, [&] { (*server)->stop([&] { loop.stop(); }); }, [&] { loop.stop(); });
    server = Server::open(loop, options, events_in(log_, fail_with));
    if (!server) return std::unexpected(server.error());
    tell_started(log_);
    tell_ready();
    try {
      loop.run();
    } catch (const server::Failure& failure) {
      failed = failure.error;
    }
    if (failed) log_.error(as_event("failed", to_string(*failed)));
    else log_.info("event=stopped");
    return failed ? Result<void>{std::unexpected(*failed)} : Result<void>{};
  }

  const std::string path_;
  const Duration spin_;
  const std::string directory_;
  Log log_;
};

}  // namespace ddb::cli
