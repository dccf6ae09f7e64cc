#include "codec/pack.hpp"

#define MSGPACK_NO_BOOST
#include <array>
#include <bit>
#include <msgpack.hpp>
#include <optional>
#include <utility>

#include "base/assert.hpp"
#include "codec/item.hpp"

namespace ddb::codec {

namespace {

/// The stream that msgpack::packer writes to.
struct Sink {
  Bytes& out;
  void write(const char* data, size_t size) { size == 1 ? out.push_back(*data) : void(out.append(data, size)); }
};

/// Where so many items end, with what is in them at most so deep; nullopt: they are malformed.
template <uint32_t DepthMax>
std::optional<size_t> pass_items(BytesView bytes, size_t at, uint64_t items) {
  std::array<uint64_t, DepthMax> outer;  // items to come, by level
  ItemReader reader{bytes, at};
  for (uint32_t depth = 0;; items = outer[--depth]) {
    while (items > 0) {
      const Item item = reader.next();
      if (!reader.ok()) return std::nullopt;
      --items;
      if (!item.holds_items()) continue;
      if (depth == DepthMax) return std::nullopt;
      outer[depth++] = std::exchange(items, item.number);
    }
    if (depth == 0) return reader.at();
  }
}

/// Room for a large string, and for what usually follows: else that would have it copied once more.
void make_room(Bytes& out, size_t size) {
  constexpr size_t large = 64 << 10, behind = 8 << 10;
  if (size >= large && out.capacity() - out.size() < size + behind) out.reserve(out.size() + size + behind);
}

}  // namespace

void Packer::nil() { Sink s{out_}; msgpack::packer<Sink>{s}.pack_nil(); }
void Packer::boolean(bool value) {
  Sink s{out_};
  msgpack::packer<Sink> p{s};
  value ? p.pack_true() : p.pack_false();
}
void Packer::u64(uint64_t value) { Sink s{out_}; msgpack::packer<Sink>{s}.pack_uint64(value); }
void Packer::i64(int64_t value) { Sink s{out_}; msgpack::packer<Sink>{s}.pack_int64(value); }
void Packer::f64(double value) {
  // The library would write 1.0 as the integer 1, which is another value to SQL and no double to Unpacker::f64.
  const auto bits = std::bit_cast<uint64_t>(value);
  out_.push_back(static_cast<char>(0xcb));
  for (int shift = 56; shift >= 0; shift -= 8) out_.push_back(static_cast<char>(bits >> shift));
}
void Packer::str(BytesView utf8) {
  make_room(out_, utf8.size());
  Sink s{out_};
  msgpack::packer<Sink> p{s};
  p.pack_str(static_cast<uint32_t>(utf8.size()));
  p.pack_str_body(utf8.data(), static_cast<uint32_t>(utf8.size()));
}
void Packer::bin(BytesView bytes) {
  make_room(out_, bytes.size());
  Sink s{out_};
  msgpack::packer<Sink> p{s};
  p.pack_bin(static_cast<uint32_t>(bytes.size()));
  p.pack_bin_body(bytes.data(), static_cast<uint32_t>(bytes.size()));
}
void Packer::array(uint32_t items) { Sink s{out_}; msgpack::packer<Sink>{s}.pack_array(items); }
void Packer::map(uint32_t pairs) { Sink s{out_}; msgpack::packer<Sink>{s}.pack_map(pairs); }

Result<Unpacker> Unpacker::parse(BytesView bytes) {
  const auto end = bytes.size() <= UINT32_MAX ? pass_items<depth_max>(bytes, 0, 1) : std::nullopt;
  if (!end) return ddb::fail(Code::bad_data, "malformed MessagePack");
  if (*end != bytes.size()) return ddb::fail(Code::bad_data, "bytes follow the MessagePack value");
  return Unpacker{bytes};
}

[[gnu::always_inline]] inline Item Unpacker::take(Type type, Type other) {
  ok_ = !at_end();
  if (!ok_) return {};
  ItemReader reader{bytes_, at_};
  const Item item = reader.next();
  ok_ = item.type == type || item.type == other;
  if (!ok_) return {};
  at_ = reader.at();
  --left_[depth_];
  return item;
}

/// parse() has seen how deep it is, and that its items are there.
uint32_t Unpacker::enter(Type type) {
  const auto items = static_cast<uint32_t>(take(type, type).number);
  if (ok_) left_[++depth_] = items;
  return items;
}

Unpacker::Type Unpacker::peek() const { return at_end() ? Type::end : ItemReader{bytes_, at_}.next().type; }
void Unpacker::nil() { take(Type::nil, Type::nil); }
bool Unpacker::boolean() { return take(Type::boolean, Type::boolean).number != 0; }

uint64_t Unpacker::u64() {
  const Item item = take(Type::integer, Type::integer);
  if (item.negative) fail();
  return ok_ ? item.number : 0;
}

int64_t Unpacker::i64() {
  const Item item = take(Type::integer, Type::integer);
  if (!item.negative && item.number > static_cast<uint64_t>(INT64_MAX)) fail();
  return ok_ ? static_cast<int64_t>(item.number) : 0;
}

double Unpacker::f64() { return std::bit_cast<double>(take(Type::real, Type::real).number); }
BytesView Unpacker::str() { return take(Type::str, Type::str).bytes; }
BytesView Unpacker::bin() { return take(Type::bin, Type::str).bytes; }
uint32_t Unpacker::array() { return enter(Type::array); }
uint32_t Unpacker::map() { return enter(Type::map) / 2; }

void Unpacker::leave() {
  if (!ok_) return;
  DDB_ASSERT(depth_ > 0);
  if (left_[depth_] > 0) at_ = pass_items<depth_max>(bytes_, at_, left_[depth_]).value();
  --depth_;
}

void Unpacker::skip() {
  if (at_end()) return fail();
  at_ = pass_items<depth_max>(bytes_, at_, 1).value();
  --left_[depth_];
}

}  // namespace ddb::codec
