#include "pg/wire/reply.hpp"

#include <array>
#include <cstring>

#include "base/assert.hpp"

namespace ddb::pg {

namespace {

std::array<char, 4> big_endian(size_t value) {
  return {static_cast<char>(value >> 24), static_cast<char>(value >> 16), static_cast<char>(value >> 8), static_cast<char>(value)};
}

/// The type, and the length of a message whose body has `size` bytes, which are fewer than 252.
void put_head(Bytes& out, char type, size_t size) {
  DDB_ASSERT(size < 252);
  const std::array<char, 5> head{type, 0, 0, 0, static_cast<char>(4 + size)};
  out.append(head.data(), head.size());
}

constexpr std::array<std::string_view, 5> severity_names{"DEBUG", "NOTICE", "WARNING", "ERROR", "FATAL"};  // by Severity

struct Raw {
  BytesView bytes;
};
void put_field(MessageWriter& message, uint8_t number) { message.u8(number); }
void put_field(MessageWriter& message, uint16_t number) { message.u16(number); }
void put_field(MessageWriter& message, uint32_t number) { message.u32(number); }
void put_field(MessageWriter& message, std::string_view text) { message.text(text); }
void put_field(MessageWriter& message, Raw raw) { message.bytes(raw.bytes); }
template <class Item>
void put_field(MessageWriter& message, std::span<const Item> items) {
  for (const Item& item : items) put_field(message, item);
}

void put_message(Bytes& out, char type, auto... fields) {
  MessageWriter message{out, type};
  (put_field(message, fields), ...);
  message.end();
}

}  // namespace

MessageWriter::MessageWriter(Bytes& out, char type) : out_{out}, begin_{out.size() + 1} { put_head(out, type, 0); }
void MessageWriter::u16(uint16_t value) { out_.append(big_endian(value).data() + 2, 2); }
void MessageWriter::u32(uint32_t value) { out_.append(big_endian(value).data(), 4); }
void MessageWriter::text(std::string_view value) {
  out_ += value.substr(0, value.find('\0'));
  u8(0);
}
size_t MessageWriter::open_length() {
  u32(0);
  return out_.size();
}
void MessageWriter::close_length(size_t at) {
  DDB_ASSERT(at >= begin_ + 8);  // behind the length of the message, and its own
  DDB_ASSERT(at <= out_.size());
  std::memcpy(&out_[at - 4], big_endian(out_.size() - at).data(), 4);
}
void MessageWriter::end() { std::memcpy(&out_[begin_], big_endian(out_.size() - begin_).data(), 4); }  // itself included

void put_plain(Bytes& out, char type) { put_head(out, type, 0); }

void put_sasl(Bytes& out, std::span<const std::string_view> mechanisms) { put_message(out, 'R', 10U, mechanisms, uint8_t{0}); }

void put_sasl_data(Bytes& out, bool last, std::string_view data) { put_message(out, 'R', last ? 12U : 11U, Raw{data}); }

void put_md5_challenge(Bytes& out, BytesView drawn) { put_message(out, 'R', 5U, Raw{drawn}); }

void put_authentication_ok(Bytes& out) { put_message(out, 'R', 0U); }

void put_parameter_status(Bytes& out, std::string_view name, std::string_view value) { put_message(out, 'S', name, value); }

void put_key(Bytes& out, uint32_t process, uint32_t secret) { put_message(out, 'K', process, secret); }

void put_ready(Bytes& out, Status status) {
  put_head(out, 'Z', 1);
  out += static_cast<char>(status);
}

void put_notification(Bytes& out, uint32_t process, std::string_view channel, std::string_view payload) { put_message(out, 'A', process, channel, payload); }

void put_report(Bytes& out, const Report& report) {
  MessageWriter message{out, report.severity <= Severity::warning ? 'N' : 'E'};
  const auto field = [&](char code, std::string_view value) {
    if (value.empty()) return;
    message.u8(static_cast<uint8_t>(code));
    message.text(value);
  };
  field('S', severity_names.at(static_cast<size_t>(report.severity)));
  field('V', severity_names.at(static_cast<size_t>(report.severity)));
  field('C', report.sqlstate.empty() ? "XX000" : std::string_view{report.sqlstate});
  field('M', report.message.empty() ? "failed" : std::string_view{report.message});
  field('D', report.detail);
  field('H', report.hint);
  if (report.position > 0) field('P', std::to_string(report.position));
  field('s', report.schema);
  field('t', report.table);
  field('c', report.column);
  field('n', report.constraint);
  field('R', report.routine);
  message.u8(0);
  message.end();
}

void put_row_description(Bytes& out, std::span<const Field> fields) {
  MessageWriter message{out, 'T'};
  message.u16(static_cast<uint16_t>(fields.size()));
  for (const Field& field : fields) {
    message.text(field.name);
    message.u32(field.relation);
    message.u16(static_cast<uint16_t>(field.place));
    message.u32(field.type);
    message.u16(static_cast<uint16_t>(field.type_size));
    message.u32(static_cast<uint32_t>(field.modifier));
    message.u16(static_cast<uint16_t>(field.format));
  }
  message.end();
}

void put_parameter_description(Bytes& out, std::span<const uint32_t> types) {
  put_message(out, 't', static_cast<uint16_t>(types.size()), types);
}

void put_command_complete(Bytes& out, std::string_view tag) { put_message(out, 'C', tag); }

void put_version(Bytes& out, std::span<const std::string> unknown_options) {
  put_message(out, 'v', 3U << 16, static_cast<uint32_t>(unknown_options.size()), unknown_options);
}

void put_copy_response(Bytes& out, char type, size_t columns, Format format) {
  const std::vector formats(columns, static_cast<uint16_t>(format));
  put_message(out, type, static_cast<uint8_t>(format), static_cast<uint16_t>(columns), std::span{formats});
}

void put_copy_data(Bytes& out, BytesView data) { put_message(out, 'd', Raw{data}); }

}  // namespace ddb::pg
