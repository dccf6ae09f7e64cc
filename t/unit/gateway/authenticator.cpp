// SE6, SE7, SE11: who comes in, and who has to wait.
#include "gateway/authenticator.hpp"

#include <doctest/doctest.h>

#include "sql/access/password.hpp"

using namespace ddb;
using namespace ddb::gateway;
using namespace std::chrono_literals;

namespace {

struct Door {
  std::shared_ptr<sql::Access> access = std::make_shared<sql::Access>();
  int64_t now = 1000;

  Door() {
    access->secret = "secret";
    access->roles.push_back(
        {.id = 1, .name = "ada", .login = true, .verifier = sql::to_text(sql::verifier_of("right", "0123456789abcdef"))});
    access->roles.push_back({.id = 2, .name = "readers"});
  }
  Authenticator keeper(Method method) {
    return Authenticator{{.method = method,
                          .access = [this] { return access; },
                          .random = [](size_t count) { return Bytes(count, 'x'); },
                          .unix_seconds = [this] { return now; }}};
  }
};

constexpr int64_t is_asked = -1, is_refused = -2;

/// His role.
int64_t comes_in(const Authenticator& keeper, const LoginAttempt& who) {
  const auto known = keeper.recognize(who);
  if (!known) return is_refused;
  return *known ? static_cast<int64_t>(**known) : is_asked;
}

}  // namespace

TEST_CASE_FIXTURE(Door, "SE6: who is known comes in, the others are asked") {
  const Authenticator trusts = keeper(Method::trust), asks = keeper(Method::password), looks = keeper(Method::certificate);
  CHECK(comes_in(trusts, {.role = "ada", .address = "::1"}) == 1);
  CHECK(comes_in(trusts, {.role = "nobody", .address = "::1"}) == 0);
  CHECK(comes_in(asks, {.role = "ada", .address = "::1"}) == is_asked);
  CHECK(comes_in(asks, {.role = "nobody", .address = "::1"}) == is_asked);
  CHECK(comes_in(asks, {.role = "ada", .address = "::1", .party = proto::PeerIdentity{proto::PeerRole::user, "ada"}}) == 1);
  CHECK(comes_in(asks, {.role = "ada", .address = "::1", .party = proto::PeerIdentity{proto::PeerRole::user, "eve"}}) ==
        is_asked);
  CHECK(comes_in(looks, {.role = "ada", .address = "", .local_user = "ada"}) == 1);
  CHECK(comes_in(looks, {.role = "ada", .address = "", .local_user = "eve"}) == is_refused);
  CHECK(comes_in(looks, {.role = "readers", .address = "", .local_user = "readers"}) == is_refused);  // who may not log in
  CHECK(comes_in(looks, {.role = "x", .address = "::1", .party = proto::PeerIdentity{proto::PeerRole::operator_, "anna"}}) == 0);
}

TEST_CASE_FIXTURE(Door, "SE6: a right proof is not enough for who may not come in, or not any more") {
  const Authenticator asks = keeper(Method::password);
  CHECK(asks.admit({.role = "ada", .address = "::1"}).value() == 1);
  CHECK_FALSE(asks.admit({.role = "readers", .address = "::1"}));
  CHECK_FALSE(asks.admit({.role = "nobody", .address = "::1"}));
  access->roles[0].valid_until = 2000;
  CHECK(asks.admit({.role = "ada", .address = "::1"}));
  now = 2000;
  CHECK_FALSE(asks.admit({.role = "ada", .address = "::1"}));
}

TEST_CASE_FIXTURE(Door, "SE11: a role that does not exist is asked as one that does, the same each time") {
  const Authenticator asks = keeper(Method::password);
  const auto asked = [&](const std::string& role) {
    auto scram = asks.challenge({.role = role, .address = "::1"});
    return scram.first("n,,n=,r=abc", false).value();
  };
  CHECK(asked("nobody") == asked("nobody"));
  CHECK(asked("nobody") != asked("somebody"));
  CHECK(asked("nobody").size() == asked("ada").size());
}

TEST_CASE_FIXTURE(Door, "SE6: a role with an MD5 verifier is asked as PostgreSQL's clients know it, and by nothing else") {
  access->roles.push_back({.id = 3, .name = "old", .login = true, .verifier = sql::md5_verifier("right", "old")});
  const Authenticator asks = keeper(Method::password);
  CHECK_FALSE(asks.hash_challenge({.role = "ada", .address = "::1"}));
  CHECK_FALSE(asks.hash_challenge({.role = "nobody", .address = "::1"}));
  const auto challenge = asks.hash_challenge({.role = "old", .address = "::1"});
  REQUIRE(challenge);
  CHECK(challenge->drawn == "xxxx");
  CHECK(challenge->answer == sql::md5_proof(sql::md5_verifier("right", "old"), "xxxx"));
  // Who knows the verifier alone does not pass for knowing a password.
  auto scram = asks.challenge({.role = "old", .address = "::1"});
  sql::ScramClient client{sql::md5_verifier("right", "old"), "abc", {}};
  const auto first = scram.first(client.first(), false);
  REQUIRE(first);
  CHECK_FALSE(scram.last(*client.last(*first)));
}

TEST_CASE("SE11: who fails waits, each time longer, and by himself") {
  Failures failures;
  Instant now{1h};
  CHECK(failures.wait("ada", "::1", now) == 0s);
  Duration last{};
  for (int i = 0; i < 12; ++i) {
    failures.failed("ada", "::1", now);
    const Duration wait = failures.wait("ada", "::1", now);
    CHECK(wait >= last);
    CHECK(wait <= Failures::wait_max);
    last = wait;
    now += wait;
  }
  CHECK(last > 5s);
  CHECK(failures.wait("ada", "10.0.0.1", now) == 0s);
  CHECK(failures.wait("bob", "::1", now) == 0s);
  Duration together{};  // a pool with an old password does not lock the right one out
  for (int i = 0; i < 3; ++i) together = failures.wait("ada", "::1", now);
  CHECK(together == Failures::wait_max);
  CHECK(failures.wait("ada", "::1", now + Failures::forgotten_after) == 0s);
}
