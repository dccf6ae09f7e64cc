#include "net/wall_clock.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <memory>
#include <utility>

#include "net/chrony.hpp"
#include "net/entropy.hpp"

namespace ddb::net {

namespace {

constexpr Duration chrony_interval = std::chrono::seconds{1};
constexpr Duration chrony_answer_time = std::chrono::milliseconds{20};
/// RC5: 0.5 ms a second is the most that the kernel's frequency may be off.
constexpr int clock_drift_divisor = 2'000;

Duration system_time() { return std::chrono::duration_cast<Duration>(std::chrono::system_clock::now().time_since_epoch()); }

template <class T>
std::optional<T> whole_number(std::string_view text) {
  T number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{number} : std::nullopt;
}

class ChronyClock {
 public:
  ChronyClock(Loop& loop, uint16_t port) : timer_{loop}, port_{port} {}
  ~ChronyClock() {
    if (socket_ >= 0) ::close(socket_);
  }
  ChronyClock(const ChronyClock&) = delete;
  ChronyClock& operator=(const ChronyClock&) = delete;

  /// The error grows with boot time since chronyd was asked, and with any step or slew of the wall clock since then.
  regional::Reading read() {
    if (!timer_.pending()) ask();
    const Duration wall = system_time();
    if (!error_) return {wall};
    const Duration elapsed = Loop::now() - answered_.boot;
    return {wall, *error_ + elapsed / clock_drift_divisor + std::chrono::abs(wall - answered_.wall - elapsed)};
  }

 private:
  struct Moment {
    Instant boot{};
    Duration wall{};
  };

  void ask() {
    timer_.after(chrony_answer_time, [this] {
      receive();
      timer_.after(chrony_interval, [this] {
        receive();
        ask();
      });
    });
    if (socket_ < 0 && !connect()) return;
    asked_ = {Loop::now(), system_time()};
    sequence_ = static_cast<uint32_t>(entropy());
    const Bytes request = chrony_request(sequence_);
    (void)::send(socket_, request.data(), request.size(), 0);  // without an answer the error grows
  }

  bool connect() {
    socket_ = ::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket_ < 0) return false;
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port_);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return true;
    ::close(std::exchange(socket_, -1));
    return false;
  }

  void receive() {
    std::array<char, 512> datagram{};
    for (ssize_t size = 0; socket_ >= 0 && (size = ::recv(socket_, datagram.data(), datagram.size(), 0)) >= 0;) {
      const auto error = chrony_error({datagram.data(), static_cast<size_t>(size)}, sequence_);
      if (!error) continue;
      error_ = *error;
      answered_ = asked_;
    }
  }

  Timer timer_;
  const uint16_t port_;
  int socket_ = -1;
  uint32_t sequence_ = 0;
  Moment asked_;
  Moment answered_;  // when the request left that error_ answers
  std::optional<Duration> error_;
};

}  // namespace

Result<ClockSetting> ClockSetting::parse(std::string_view text) {
  constexpr std::string_view chrony_at = "chrony:";
  if (text.empty()) return ClockSetting{};
  if (text == "chrony") return ClockSetting{.chrony_port = net::chrony_port};
  const auto port = text.starts_with(chrony_at) ? whole_number<uint16_t>(text.substr(chrony_at.size())) : std::nullopt;
  if (port > 0) return ClockSetting{.chrony_port = port};
  const bool has_unit = text.ends_with("ms") || text.ends_with("us");
  const auto number = has_unit ? whole_number<uint32_t>(text.substr(0, text.size() - 2)) : std::nullopt;
  if (number) return ClockSetting{.stated = Duration{*number} * (text.ends_with("ms") ? 1000 : 1)};
  return fail(Code::usage, "DDB_CLOCK is \"" + std::string{text} + "\"",
              "write chrony, chrony:PORT, or the most that this machine's clock is wrong by, such as 2ms or 500us");
}

const Result<ClockSetting>& ClockSetting::of_process() {
  static const Result<ClockSetting> setting = [] {
    const char* const text = std::getenv("DDB_CLOCK");
    return parse(text != nullptr ? text : "");
  }();
  return setting;
}

regional::Source open_wall_clock(Loop& loop, const ClockSetting& setting) {
  if (setting.stated) return [error = setting.stated] { return regional::Reading{system_time(), error}; };
  if (!setting.chrony_port) return {};
  return [clock = std::make_shared<ChronyClock>(loop, *setting.chrony_port)] { return clock->read(); };
}

}  // namespace ddb::net
