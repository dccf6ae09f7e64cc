#include "codec/pack.hpp"

#define MSGPACK_NO_BOOST
#include <array>
#include <bit>
#include <msgpack.hpp>
#include <optional>
#include <utility>

#include "base/append.hpp"
#include "base/assert.hpp"
#include "codec/item.hpp"

namespace ddb::codec {

namespace {

/// Room for a large string, and for what usually follows: else that would have it copied once more.
[[gnu::noinline]] void grow_and_append(Bytes& out, const char* data, size_t size) {
  constexpr size_t large = 64 << 10, behind = 8 << 10;
  if (size >= large) out.reserve(out.size() + size + behind);
  out.append(data, size);
}

/// The stream that msgpack::packer writes to. Most writes are a few bytes for which there is room, and make no call.
struct Sink {
  Bytes& out;

  void write(const char* data, size_t size) {
    if (out.size() + size > out.capacity()) [[unlikely]]
      return grow_and_append(out, data, size);
    if (size == 0) return;
    // The library has just stored a head as a tag and a number. One load of both would stall until every earlier store has reached the cache.
    append_with(out, size, [&](char* at) {
      *at = *data;
      return copy_to(at + 1, {data + 1, size - 1});
    });
  }
};

/// Where so many items end, with what is in them at most `levels` deep; nullopt: they are malformed.
std::optional<size_t> pass_items(BytesView bytes, size_t at, uint64_t items, uint32_t levels) {
  std::array<uint64_t, Unpacker::depth_max> outer;  // items to come, by level
  ItemReader reader{bytes, at};
  for (uint32_t depth = 0;; items = outer[--depth]) {
    while (items > 0) {
      const Item item = reader.next();
      if (!reader.ok()) return std::nullopt;
      --items;
      if (!item.holds_items()) continue;
      if (depth == levels) return std::nullopt;
      outer[depth++] = std::exchange(items, item.number);
    }
    if (depth == 0) return reader.at();
  }
}

template <class Pack>
void with_packer(Bytes& out, const Pack& pack) {
  Sink sink{out};
  msgpack::packer<Sink> packer{sink};
  pack(packer);
}

}  // namespace

[[gnu::flatten]] void Packer::nil() {
  with_packer(out_, [](auto& p) { p.pack_nil(); });
}
[[gnu::flatten]] void Packer::boolean(bool value) {
  with_packer(out_, [&](auto& p) { value ? p.pack_true() : p.pack_false(); });
}
[[gnu::flatten]] void Packer::u64(uint64_t value) {
  with_packer(out_, [&](auto& p) { p.pack_uint64(value); });
}
[[gnu::flatten]] void Packer::i64(int64_t value) {
  with_packer(out_, [&](auto& p) { p.pack_int64(value); });
}
void Packer::f64(double value) {
  // The library would write 1.0 as the integer 1, which is another value to SQL and no double to Unpacker::f64.
  const auto bits = std::bit_cast<uint64_t>(value);
  out_.push_back(static_cast<char>(0xcb));
  for (int shift = 56; shift >= 0; shift -= 8) out_.push_back(static_cast<char>(bits >> shift));
}
[[gnu::flatten]] void Packer::str(BytesView utf8) {
  const auto size = static_cast<uint32_t>(utf8.size());
  with_packer(out_, [&](auto& p) { p.pack_str(size).pack_str_body(utf8.data(), size); });
}
[[gnu::flatten]] void Packer::bin(BytesView bytes) {
  const auto size = static_cast<uint32_t>(bytes.size());
  with_packer(out_, [&](auto& p) { p.pack_bin(size).pack_bin_body(bytes.data(), size); });
}
[[gnu::flatten]] void Packer::array(uint32_t items) {
  with_packer(out_, [&](auto& p) { p.pack_array(items); });
}
[[gnu::flatten]] void Packer::map(uint32_t pairs) {
  with_packer(out_, [&](auto& p) { p.pack_map(pairs); });
}

Result<Unpacker> Unpacker::parse(BytesView bytes) {
  const auto end = bytes.size() <= UINT32_MAX ? pass_items(bytes, 0, 1, depth_max) : std::nullopt;
  if (!end) return ddb::fail(Code::bad_data, "malformed MessagePack");
  if (*end != bytes.size()) return ddb::fail(Code::bad_data, "bytes follow the MessagePack value");
  return Unpacker{bytes};
}

std::unexpected<Error> Unpacker::fault() const {
  const auto parsed = parse(bytes_);
  if (!parsed) return std::unexpected(parsed.error());
  return ddb::fail(Code::bad_data, "a message does not have the expected shape");
}

[[gnu::always_inline]] inline Item Unpacker::take(Type type, Type other) {
  ItemReader reader{bytes_, at_};
  const Item item = reader.next();
  if (at_end() || !reader.ok() || (item.type != type && item.type != other)) [[unlikely]] {
    fail();
    return {};
  }
  at_ = reader.at();
  --left_;
  return item;
}

/// Each item takes a byte, so callers may reserve room for as many as it returns.
[[gnu::always_inline]] inline uint32_t Unpacker::enter(Type type) {
  const uint64_t items = take(type, type).number;
  if (!ok_ || depth_ == depth_max || items > bytes_.size() - at_) [[unlikely]] {
    fail();
    return 0;
  }
  outer_[depth_++] = std::exchange(left_, static_cast<uint32_t>(items));
  return left_;
}

Unpacker::Type Unpacker::peek() const { return at_end() ? Type::end : ItemReader{bytes_, at_}.next().type; }
void Unpacker::nil() { take(Type::nil, Type::nil); }
bool Unpacker::boolean() { return take(Type::boolean, Type::boolean).number != 0; }

uint64_t Unpacker::u64() {
  const Item item = take(Type::integer, Type::integer);
  if (!item.negative) return item.number;
  fail();
  return 0;
}

int64_t Unpacker::i64() {
  const Item item = take(Type::integer, Type::integer);
  if (item.negative || item.number <= static_cast<uint64_t>(INT64_MAX)) return static_cast<int64_t>(item.number);
  fail();
  return 0;
}

double Unpacker::f64() { return std::bit_cast<double>(take(Type::real, Type::real).number); }
BytesView Unpacker::str() { return take(Type::str, Type::str).bytes; }

BytesView Unpacker::bin() {
  // Most are keys and short rows, whose tag ItemReader would come to last.
  if (constexpr char bin8 = '\xc4'; !at_end() && at_ + 2 <= bytes_.size() && bytes_[at_] == bin8) {
    const BytesView taken{bytes_.data() + at_ + 2, static_cast<uint8_t>(bytes_[at_ + 1])};
    if (const size_t end = at_ + 2 + taken.size(); end <= bytes_.size()) {
      at_ = end;
      --left_;
      return taken;
    }
  }
  return take(Type::bin, Type::str).bytes;
}

uint32_t Unpacker::array() { return enter(Type::array); }
uint32_t Unpacker::map() { return enter(Type::map) / 2; }

[[gnu::noinline]] void Unpacker::pass(uint32_t items) {
  const auto end = pass_items(bytes_, at_, items, depth_max - depth_);
  if (!end) return fail();
  at_ = *end;
  left_ -= items;
}

void Unpacker::leave() {
  if (left_ > 0) pass(left_);
  if (!ok_) return;
  DDB_ASSERT(depth_ > 0);
  left_ = outer_[--depth_];
}

void Unpacker::skip() { at_end() ? fail() : pass(1); }

}  // namespace ddb::codec
