#include "net/send_ring.hpp"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "env/random.hpp"
#include "loopback.hpp"

using namespace ddb;
using namespace ddb::net;

namespace {

/// Blocking, to show that the ring does not wait even then.
class SocketPair {
 public:
  SocketPair() { REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends_.data()) == 0); }
  ~SocketPair() {
    for (const int end : ends_) ::close(end);
  }
  SocketPair(const SocketPair&) = delete;
  SocketPair& operator=(const SocketPair&) = delete;

  int sender() const { return ends_[0]; }
  void hang_up() const { ::shutdown(ends_[1], SHUT_RDWR); }
  Bytes arrived() const {
    Bytes all;
    std::array<char, 4096> room{};
    for (;;) {
      const ssize_t size = ::recv(ends_[1], room.data(), room.size(), MSG_DONTWAIT);
      if (size <= 0) return all;
      all.append(room.data(), static_cast<size_t>(size));
    }
  }

 private:
  std::array<int, 2> ends_{};
};

}  // namespace

TEST_CASE("a ring sends to more sockets than it has entries, or nothing where the kernel forbids it") {
  SendRing ring;
  const std::vector<SocketPair> sockets(150);
  std::vector<Bytes> texts(sockets.size());
  std::vector<SendRing::Piece> pieces(sockets.size());
  for (size_t i = 0; i < sockets.size(); ++i) {
    texts[i] = std::to_string(i);
    pieces[i] = {sockets[i].sender(), texts[i]};
  }
  ring.send(pieces);
  for (size_t i = 0; i < sockets.size(); ++i) {
    const Bytes expected = ring.works() ? texts[i] : "";
    CHECK(pieces[i].sent == expected.size());
    CHECK(sockets[i].arrived() == expected);
  }
}

TEST_CASE("a full or closed socket neither stops a ring nor gets its bytes later") {
  SendRing ring;
  const SocketPair full, closed, sound;
  closed.hang_up();
  const Bytes much(8 << 20, 'x');
  size_t taken = 0;
  for (int round = 0; round < 2; ++round) {
    std::vector<SendRing::Piece> pieces{{full.sender(), much}, {closed.sender(), "a"}, {sound.sender(), "b"}};
    ring.send(pieces);
    taken += pieces[0].sent;
    CHECK(pieces[1].sent == 0);
    CHECK(sound.arrived() == (ring.works() ? "b" : ""));
  }
  CHECK(taken < much.size());
  CHECK(full.arrived().size() == taken);
}

TEST_CASE("connections that send in the same turns deliver every byte once, in order") {
  struct Talk {
    Pair pair;
    Bytes sent{}, received{};
    bool ended = false;
  };
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    Loop loop;
    std::vector<Talk> talks;
    while (talks.size() < 6) talks.push_back({Pair{loop, {.framed = talks.size() % 3 == 2}}});
    for (Talk& talk : talks) {
      talk.pair.client->start({.frame = [&talk](BytesView bytes) { talk.received += bytes; },
                               .closed = [&talk](const Error&) { talk.ended = true; }});
    }
    for (int turn = 0; turn < 40; ++turn) {
      for (Talk& talk : talks) {
        talk.pair.client->pause(random.below(2) == 0);
        if (random.below(4) == 0) continue;
        const Bytes bytes(1 + random.below(random.below(20) == 0 ? 6 << 20 : 100), static_cast<char>(random.next()));
        talk.pair.server->send(bytes);
        talk.sent += bytes;
      }
      if (turn == 20) talks.front().pair.server->close();  // while it waits to leave with the others
      run_for(loop, std::chrono::microseconds{200});
    }
    for (Talk& talk : talks) talk.pair.client->pause(false);
    const auto is_done = [](const Talk& talk) { return talk.ended || talk.received.size() >= talk.sent.size(); };
    run_until(loop, [&] { return std::ranges::all_of(talks, is_done); }, std::chrono::seconds{60});
    for (const Talk& talk : talks) {
      CHECK(talk.sent.starts_with(talk.received));
      CHECK(talk.ended == (&talk == &talks.front()));
    }
  }
}
