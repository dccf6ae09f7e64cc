#include "net/long_packet_trial.hpp"

#include <utility>

#include "proto/echo.hpp"

namespace ddb::net {

namespace {

constexpr uint64_t warning_echo_id = 1, long_echo_id = 2;
constexpr Duration echo_patience = std::chrono::milliseconds{700};  // a few round trips between continents
constexpr Duration patience_after_witness = std::chrono::milliseconds{300};

}  // namespace

LongPacketTrial::LongPacketTrial(Loop& loop, const Identity& identity, Address address, PeerLinkOptions options,
                                 std::function<void(Outcome)> done)
    : loop_{loop},
      identity_{identity},
      address_{std::move(address)},
      options_{std::move(options)},
      done_{std::move(done)},
      timer_{loop} {
  options_.connection.unanswered_max = ConnectionOptions{}.unanswered_max;  // a lost echo must not end the connection
  tried_ = dial([this] {
    if (identity_.store) return send_long_echo();  // stores would warn each other without end
    tried_->send(proto::ClientRequest{warning_echo_id, {}, proto::warning_echo()});
    timer_.after(options_.connect_timeout, [this] { end(Outcome::unknown); });
  });
}

std::unique_ptr<PeerLink> LongPacketTrial::dial(std::function<void()> up) {
  return std::make_unique<PeerLink>(loop_, identity_, address_,
                                    PeerLink::Events{.up = [up = std::move(up)](const proto::Hello&) { up(); },
                                                     .down = [this](const Error&) { end(Outcome::unknown); },
                                                     .packet = [this](const proto::Packet& packet) { received(packet); }},
                                    options_);
}

void LongPacketTrial::send_long_echo() {
  tried_->send(proto::ClientRequest{long_echo_id, {}, proto::long_echo()});
  timer_.after(echo_patience,
               [this] { witness_ = dial([this] { timer_.after(patience_after_witness, [this] { end(Outcome::lost); }); }); });
}

void LongPacketTrial::received(const proto::Packet& packet) {
  const auto* const reply = std::get_if<proto::ClientReply>(&packet);
  if (reply == nullptr) return;
  if (reply->id == warning_echo_id) send_long_echo();
  else if (reply->id == long_echo_id) end(Outcome::passed);
}

void LongPacketTrial::end(Outcome outcome) {
  timer_.cancel();
  tried_.reset();
  witness_.reset();
  std::exchange(done_, nullptr)(outcome);
}

}  // namespace ddb::net
