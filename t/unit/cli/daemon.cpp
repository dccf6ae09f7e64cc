#include "cli/daemon.hpp"

#include <doctest/doctest.h>

using namespace ddb;

namespace {

struct DamagePlan {
  enum class Found : uint8_t { while_opening, while_serving, while_stopping };
  Found found = Found::while_serving;
  bool is_told_to_stop = true;
  bool insecure = false;
  mutable int lives = 0;
  mutable int mends = 0;
};

/// Finds damage in its first life, and is told to stop in its second one.
struct DamagedServer {
  const DamagePlan& plan;
  server::Events events;

  static Error damage() { return fail(Code::bad_data, "a page is damaged").error(); }

  static Result<std::unique_ptr<DamagedServer>> open(net::Loop& /*loop*/, const DamagePlan& plan, const server::Events& events) {
    const bool is_damaged = ++plan.lives == 1;
    if (plan.is_told_to_stop || !is_damaged) REQUIRE(std::raise(SIGTERM) == 0);
    if (is_damaged && plan.found == DamagePlan::Found::while_opening) return std::unexpected(damage());
    if (is_damaged && plan.found == DamagePlan::Found::while_serving) events.failed(damage());
    return std::make_unique<DamagedServer>(plan, events);
  }

  static Result<bool> mend(const DamagePlan& plan, const server::Events& /*events*/, const Error& /*failure*/) {
    return ++plan.mends == 1;
  }

  void stop(const std::function<void()>& done) const { plan.lives == 1 ? events.failed(damage()) : done(); }
};

}  // namespace

TEST_CASE("a server that has mended its data goes on, unless it was told to stop") {
  using enum DamagePlan::Found;
  for (const DamagePlan plan : {DamagePlan{while_opening}, DamagePlan{while_serving}, DamagePlan{while_stopping},
                                DamagePlan{while_opening, false}, DamagePlan{while_serving, false}}) {
    CAPTURE(static_cast<int>(plan.found));
    CHECK(cli::Daemon{"/dev/null", {}}.run<DamagedServer>(plan, "stopping").has_value());
    CHECK(plan.mends == 1);
    CHECK(plan.lives == (plan.is_told_to_stop ? 1 : 2));
  }
}
