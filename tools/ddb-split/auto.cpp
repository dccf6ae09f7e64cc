#include "auto.hpp"

#include <algorithm>
#include <csignal>
#include <functional>
#include <memory>

#include "cli/daemon.hpp"
#include "cli/text.hpp"
#include "client/fiber.hpp"
#include "command.hpp"
#include "jobs/scheduler.hpp"
#include "keeper/keeper.hpp"
#include "local_indexes.hpp"

namespace ddb::split {

namespace {

constexpr uint64_t rounds_to_renewal = 6;  // of what rules say of indexes
constexpr Duration every_min = std::chrono::milliseconds{100};
constexpr Duration every_during_load = std::chrono::seconds{1};

class Auto {
 public:
  Auto(Session& session, const AutoOptions& options, cli::Log& log)
      : options_{options},
        log_{log},
        loop_{session.cluster.loop()},
        fibers_{loop_},
        session_{session, fibers_},
        jobs_{loop_, session.cluster.options(), log, {.expires = options.is_daemon()}},
        keeper_{session_.hands,
                {.dry_run = options.dry_run, .once = options.once},
                {.spawn = [this](std::function<void()> body) { fibers_.spawn(std::move(body)); },
                 .rest = [this] { rest(); },
                 .tell = [this](const auto& decision, const auto& cuts, Timestamp now) { print(decision, cuts, now); },
                 .note = [this](const std::string& line) { note(line); }}} {}

  Result<void> run() {
    loop_.on_signal({SIGTERM, SIGINT}, [this](int) { stop(); });
    loop_.on_signal({SIGHUP}, [this](int) { keys_.reload(); });
    session_.context.out().columns({"time", "job", "range", "reason", "command"});
    if (options_.is_daemon()) cli::tell_started(log_);
    fibers_.spawn([this] {
      result_ = keeper_.run();
      fibers_.stop();  // whoever comes next goes on with what was begun
    });
    loop_.run_until([this] { return fibers_.count() == 0; });
    if (options_.once && !options_.dry_run && result_ && !is_stopping_) {
      jobs_.start_round();
      jobs_.wait();
    }
    jobs_.stop();
    if (options_.is_daemon() && result_) log_.info("event=stopped");
    return std::move(result_);
  }

 private:
  void note(const std::string& line) {
    if (!options_.is_daemon()) return session_.context.note(line);
    const bool stands_by = line.starts_with("standing by");
    if (stands_by) in_office_ = false;
    stands_by ? log_.info(cli::as_event("standby", line)) : log_.warning(cli::as_event("trouble", line));
  }

  void tell_office() {
    if (!options_.is_daemon() || in_office_) return;
    const auto election = session_.hands.meta().range(keeper::office_key, {});
    in_office_ = election && !election->entries.empty() && election->entries.front().value == session_.hands.name();
    if (in_office_) log_.info("event=in_charge");
  }

  void stop() {
    is_stopping_ = true;
    jobs_.stand_by();
    keeper_.stop();
    if (wake_) std::exchange(wake_, nullptr)();
  }

  /// Returns early at the end.
  void rest() {
    tell_office();
    in_office_ && !is_stopping_ ? jobs_.start_round() : jobs_.stand_by();
    if (!options_.dry_run && ++rounds_ % rounds_to_renewal == 0) (void)renew_local_parts(session_);  // else the next time
    net::Timer timer{loop_};
    (void)client::await<void>(fibers_, [&](client::Done<void> done) {
      const auto once = std::make_shared<client::Done<void>>(std::move(done));
      const auto wake = [once] {
        if (*once) std::exchange(*once, nullptr)({});
      };
      wake_ = wake;
      timer.after(keeper_.follows_load() ? std::min<Duration>(options_.every, every_during_load) : options_.every, wake);
    });
    wake_ = nullptr;
  }

  void print(const policy::Decision& decision, const std::vector<Bytes>& cuts, Timestamp now) {
    auto& out = session_.context.out();
    const std::string command = command_of(decision, cuts);
    out.row(cli::utc(now.millis()), policy::name_of(decision.job), decision.range, decision.reason,
            command.empty() ? std::nullopt : std::optional{command});
    out.flush();
  }

  const AutoOptions options_;
  cli::Log& log_;
  bool in_office_ = false;  // as last told
  bool is_stopping_ = false;
  net::Loop& loop_;
  client::Fibers fibers_;
  Session session_;
  jobs::Scheduler jobs_;
  keeper::Keeper keeper_;
  std::function<void()> wake_;
  cli::KeyWatch keys_{loop_, log_};
  uint64_t rounds_ = 0;
  Result<void> result_;
};

}  // namespace

Result<void> look_after(Session& session, const AutoOptions& options, cli::Log& log) {
  if (options.every < every_min) return fail(Code::usage, "--every takes 100ms or more");
  return Auto{session, options, log}.run();
}

}  // namespace ddb::split
