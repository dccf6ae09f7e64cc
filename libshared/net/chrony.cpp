#include "net/chrony.hpp"

#include <algorithm>
#include <cmath>

namespace ddb::net {

namespace {

constexpr char chrony_version = 6;
constexpr char kind_request = 1;
constexpr char kind_reply = 2;
constexpr uint32_t command_tracking = 33;
constexpr uint32_t reply_tracking = 5;
constexpr uint32_t own_clock = 0x7f7f0101;  // the reference id of chrony.conf's "local"
/// chronyd ignores a request that is shorter than its reply.
constexpr size_t tracking_bytes = 104;
constexpr double error_seconds_max = 1e9;

/// A big-endian number.
struct Field {
  size_t offset;
  size_t size;
};
constexpr Field command_field{4, 2}, request_sequence{8, 4};
constexpr Field reply_kind{6, 2}, status_field{8, 2}, reply_sequence{16, 4}, reference_field{28, 4}, leap_field{54, 2};
constexpr Field remaining_offset{68, 4}, root_delay{92, 4}, root_dispersion{96, 4};

void put_field(Bytes& message, Field field, uint32_t value) {
  for (size_t i = field.size; i-- > 0; value >>= 8) message[field.offset + i] = static_cast<char>(value & 0xff);
}

uint32_t get_field(BytesView message, Field field) {
  uint32_t value = 0;
  for (const char byte : message.substr(field.offset, field.size)) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

/// Of a number with a signed exponent of 7 bits, followed by a signed fraction of 25.
double magnitude(BytesView message, Field field) {
  constexpr int fraction_bits = 25, exponent_bits = 7;
  const uint32_t bits = get_field(message, field);
  const int32_t exponent = static_cast<int32_t>(bits) >> fraction_bits;
  const int32_t fraction = static_cast<int32_t>(bits << exponent_bits) >> exponent_bits;
  return std::abs(std::ldexp(fraction, exponent - fraction_bits));
}

}  // namespace

Bytes chrony_request(uint32_t sequence) {
  Bytes request(tracking_bytes, '\0');
  request[0] = chrony_version;
  request[1] = kind_request;
  put_field(request, command_field, command_tracking);
  put_field(request, request_sequence, sequence);
  return request;
}

Result<std::optional<Duration>> chrony_error(BytesView reply, uint32_t sequence) {
  const bool is_answer = reply.size() >= tracking_bytes && reply[0] == chrony_version && reply[1] == kind_reply &&
                         get_field(reply, command_field) == command_tracking && get_field(reply, reply_kind) == reply_tracking &&
                         get_field(reply, status_field) == 0 && get_field(reply, reply_sequence) == sequence;
  if (!is_answer) return fail(Code::bad_data, "a datagram is not chronyd's answer to the last request");
  if (get_field(reply, leap_field) != 0 || get_field(reply, reference_field) == own_clock) return std::nullopt;
  const double seconds =
      magnitude(reply, remaining_offset) + magnitude(reply, root_delay) / 2 + magnitude(reply, root_dispersion);
  return std::chrono::ceil<Duration>(std::chrono::duration<double>{std::min(seconds, error_seconds_max)});
}

}  // namespace ddb::net
