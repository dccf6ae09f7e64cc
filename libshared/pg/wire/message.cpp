#include "pg/wire/message.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstring>

namespace ddb::pg {

namespace {

// Numbers of the protocol (55.7, Message Formats).
constexpr uint32_t cancel_code = 80877102;
constexpr uint32_t ssl_code = 80877103;
constexpr uint32_t gss_code = 80877104;

constexpr size_t feed_slack = 64 << 10;  // taken bytes in front of the buffer, until they are moved out

/// Takes fields from the left; once one is missing, all are empty and ok() is false.
class FieldReader {
 public:
  explicit FieldReader(BytesView bytes) : rest_{bytes} {}

  uint8_t u8() { return number<uint8_t>(); }
  uint16_t u16() { return number<uint16_t>(); }
  uint32_t u32() { return number<uint32_t>(); }
  BytesView bytes(size_t size) {
    if (size > rest_.size()) return missing();
    const BytesView taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  /// `to` is empty before.
  void text(std::string& to) {
    const size_t end = rest_.starts_with('\0') ? 0 : rest_.find('\0');
    if (end == rest_.npos) return void(missing());
    if (end > 0) to.append(rest_.data(), end);
    rest_.remove_prefix(end + 1);
  }
  std::string text() {
    std::string taken;
    text(taken);
    return taken;
  }
  bool ok() const { return ok_; }
  bool done() const { return ok_ && rest_.empty(); }
  BytesView rest() const { return rest_; }

 private:
  template <class Number>
  Number number() {
    if (rest_.size() < sizeof(Number)) return missing(), 0;
    Number value = 0;
    std::memcpy(&value, rest_.data(), sizeof value);
    rest_.remove_prefix(sizeof value);
    return std::endian::native == std::endian::little ? std::byteswap(value) : value;
  }
  BytesView missing() {
    ok_ = false;
    return rest_ = {};
  }

  BytesView rest_;
  bool ok_ = true;
};

/// False: a code that is neither text nor binary.
bool take_formats(FieldReader& in, std::vector<Format>& formats) {
  const uint16_t count = in.u16();
  for (uint16_t i = 0; i < count && in.ok(); ++i) {
    const uint16_t code = in.u16();
    if (code > 1) return false;
    // libpq always sends one code for text, which means the same as none.
    if (count > 1 || code != 0) formats.push_back(static_cast<Format>(code));
  }
  return true;
}

// Messages are decoded in their place: those of a prepared statement are so short that to move them costs as much as to read them.

void read_parse(FieldReader& in, Parse& message) {
  in.text(message.statement);
  in.text(message.sql);
  for (uint16_t count = in.u16(); count > 0 && in.ok(); --count) message.types.push_back(in.u32());
}

void read_bind(FieldReader& in, Message& out) {
  Bind& message = out.emplace<Bind>();
  in.text(message.portal);
  in.text(message.statement);
  if (!take_formats(in, message.parameter_formats)) return void(out = Malformed{'B', "unsupported format code"});
  const uint16_t values = in.u16();
  message.values.reserve(std::min<size_t>(values, in.rest().size() / sizeof(uint32_t)));
  for (uint16_t count = values; count > 0 && in.ok(); --count) {
    const uint32_t size = in.u32();
    auto& value = message.values.emplace_back();
    if (size != UINT32_MAX) value.emplace(in.bytes(size));
  }
  if (!take_formats(in, message.result_formats)) return void(out = Malformed{'B', "unsupported format code"});
  const size_t formats = message.parameter_formats.size();
  if (in.ok() && formats > 1 && formats != message.values.size()) {
    out = Malformed{'B', fmt::format("bind message has {} parameter formats but {} parameters", formats, message.values.size())};
  }
}

/// Of Describe and Close.
template <class T>
void read_targeted(FieldReader& in, char type, Message& out) {
  const char target = static_cast<char>(in.u8());
  if (in.ok() && target != 'S' && target != 'P') {
    return void(out = Malformed{type, fmt::format("invalid subtype {} of message", static_cast<int>(target))});
  }
  T& message = out.emplace<T>();
  message.target = static_cast<Target>(target);
  in.text(message.name);
}

void read_execute(FieldReader& in, Execute& message) {
  in.text(message.portal);
  message.rows_max = in.u32();
  if (message.rows_max > INT32_MAX) message.rows_max = 0;  // a negative limit is none
}

constexpr std::string_view message_types = "BESDPQCHXdcfFp";  // the frequent ones first

/// `type` is one of these.
void read_body(char type, FieldReader& in, Message& out) {
  switch (type) {
    case 'Q': return in.text(out.emplace<SimpleQuery>().sql);
    case 'P': return read_parse(in, out.emplace<Parse>());
    case 'B': return read_bind(in, out);
    case 'D': return read_targeted<Describe>(in, type, out);
    case 'C': return read_targeted<Close>(in, type, out);
    case 'E': return read_execute(in, out.emplace<Execute>());
    case 'H': return void(out.emplace<Flush>());
    case 'S': return void(out.emplace<Sync>());
    case 'X': return void(out.emplace<Terminate>());
    case 'd': return void(out = CopyData{Bytes{in.bytes(in.rest().size())}});
    case 'c': return void(out.emplace<CopyDone>());
    case 'f': return void(out = CopyFail{in.text()});
    case 'F': return in.bytes(in.rest().size()), void(out.emplace<FunctionCall>());
    default: out = PasswordMessage{Bytes{in.bytes(in.rest().size())}};
  }
}

Result<Message> startup(BytesView body) {
  FieldReader in{body};
  const uint32_t code = in.u32();
  if (code == ssl_code && in.done()) return SslRequest{};
  if (code == gss_code && in.done()) return GssRequest{};
  if (code == cancel_code) {
    const CancelRequest cancel{.process = in.u32(), .secret = in.u32()};
    if (in.done()) return cancel;
  }
  Startup message{.major = static_cast<uint16_t>(code >> 16), .minor = static_cast<uint16_t>(code), .parameters = {}};
  if (message.major != 3) {
    return fail(Code::bad_data, fmt::format("unsupported frontend protocol {}.{}: server supports 3.0", message.major, message.minor));
  }
  for (std::string name = in.text(); in.ok() && !name.empty(); name = in.text()) {
    message.parameters.emplace_back(std::move(name), in.text());
  }
  if (!in.done()) return fail(Code::bad_data, "invalid startup packet layout: expected terminator as last byte");
  return message;
}

}  // namespace

void MessageReader::feed(BytesView bytes) {
  if (begin_ > feed_slack || begin_ == buffer_.size()) buffer_.erase(0, std::exchange(begin_, 0));
  buffer_ += bytes;
}

Result<bool> MessageReader::decode_startup() {
  FieldReader in{BytesView{buffer_}.substr(begin_)};
  const uint32_t size = in.u32();
  if (!in.ok()) return false;
  constexpr std::string_view goodbye{"X\0\0\0\4", 5};  // of a client that has thought better of it
  if (const BytesView head = BytesView{buffer_}.substr(begin_, goodbye.size()); goodbye.starts_with(head)) {
    if (head != goodbye) return false;
    begin_ += goodbye.size();
    front() = Terminate{};
    return true;
  }
  if (size < 8 || size > startup_bytes_max) return fail(Code::bad_data, "invalid length of startup packet");
  if (waiting() < size) return false;
  auto message = startup(in.bytes(size - 4));
  if (!message) return std::unexpected(message.error());
  begin_ += size;
  started_ = std::holds_alternative<Startup>(*message) || std::holds_alternative<CancelRequest>(*message);
  front() = *std::move(message);
  return true;
}

Result<bool> MessageReader::decode() {
  if (front()) return true;
  if (waiting() == 0) return false;
  if (!started_) return decode_startup();
  FieldReader in{BytesView{buffer_}.substr(begin_)};
  const char type = static_cast<char>(in.u8());
  if (!in.ok()) return false;
  if (!std::ranges::any_of(message_types, [type](char known) { return known == type; }))
    return fail(Code::bad_data, fmt::format("invalid frontend message type {}", static_cast<uint8_t>(type)));
  const uint32_t size = in.u32();
  if (!in.ok()) return false;
  if (size < 4) return fail(Code::bad_data, "invalid message length");
  if (password_expected_ && (type != 'p' || size - 4 > password_message_bytes_max)) return fail(Code::bad_data, "expected the answer to a password request");
  if (size - 4 > message_bytes_max) {
    return fail(Code::too_long, fmt::format("a message of {} bytes: the limit is {}", size - 4, message_bytes_max));
  }
  if (waiting() < size + 1) return false;
  FieldReader body{in.bytes(size - 4)};
  begin_ += size + 1;
  read_body(type, body, front().emplace(Sync{}));  // without an argument, all its bytes would be cleared
  if (!body.done() && !std::holds_alternative<Malformed>(*front())) front() = Malformed{type, "invalid message format"};
  return true;
}

MessageReader MessageReader::ahead(size_t bytes_max) const {
  MessageReader copy;
  copy.buffer_ = buffer_.substr(begin_, bytes_max);
  copy.started_ = started_;
  return copy;
}

Message& MessageReader::take() {
  Message& taken = *front();
  front_ = 1 - front_;
  front().reset();
  return taken;
}

Result<std::optional<Message>> MessageReader::next() {
  messages_[1 - front_].reset();
  if (!front() && waiting() == 0) return std::nullopt;
  const auto there = decode();
  if (!there) return std::unexpected(there.error());
  return std::exchange(front(), {});
}

}  // namespace ddb::pg
