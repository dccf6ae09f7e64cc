#include "codec/archive.hpp"

#include <doctest/doctest.h>

#include "base/field_list.hpp"

using namespace ddb;

namespace {

struct Inner {
  RangeId id;
  std::optional<Bytes> note;
  bool operator==(const Inner&) const = default;
  static constexpr auto fields() { return FieldList<&Inner::id, &Inner::note>{}; }
};

struct Outer {
  uint8_t small = 0;
  int64_t negative = 0;
  std::vector<Inner> items;
  std::variant<Inner, Bytes> either;
  bool operator==(const Outer&) const = default;
  static constexpr auto fields() { return FieldList<&Outer::small, &Outer::negative, &Outer::items, &Outer::either>{}; }
};

struct OlderOuter {
  uint8_t small = 0;
  static constexpr auto fields() { return FieldList<&OlderOuter::small>{}; }
};

}  // namespace

TEST_CASE("a struct survives the wire") {
  const Outer value{200, -7, {{RangeId{1}, "x"}, {RangeId{2}, std::nullopt}}, Bytes{"\0y", 2}};
  const auto back = codec::decode<Outer>(codec::encode(value));
  REQUIRE(back);
  CHECK(*back == value);
}

TEST_CASE("an older writer's shorter array keeps defaults; a newer writer's longer one is cut") {
  const auto grown = codec::decode<Outer>(codec::encode(OlderOuter{9}));
  REQUIRE(grown);
  CHECK(grown->small == 9);
  CHECK(grown->items.empty());
  const auto cut = codec::decode<OlderOuter>(codec::encode(Outer{9, 1, {}, Bytes{}}));
  REQUIRE(cut);
  CHECK(cut->small == 9);
}

TEST_CASE("MessagePack may be nested 32 deep, with items behind each level") {
  const auto nested = [](size_t depth) { return Bytes(depth, '\x92') + Bytes(depth + 1, '\x01'); };
  CHECK(codec::Unpacker::parse(nested(32)));
  CHECK_FALSE(codec::Unpacker::parse(nested(33)));
  CHECK_FALSE(codec::Unpacker::parse(nested(32).substr(0, 64)));
  CHECK_FALSE(codec::Unpacker::parse(nested(32) + '\x01'));
}

TEST_CASE("malformed bytes are refused, at every length and with any byte flipped") {
  const Bytes good = codec::encode(Outer{1, 2, {{RangeId{1}, "x"}}, Bytes{"y"}});
  for (size_t n = 0; n < good.size(); ++n) CHECK_FALSE(codec::decode<Outer>(BytesView{good}.substr(0, n)));
  for (size_t i = 0; i < good.size(); ++i) {
    for (int bit = 0; bit < 8; ++bit) {
      Bytes bad = good;
      bad[i] = static_cast<char>(bad[i] ^ (1 << bit));
      (void)codec::decode<Outer>(bad);  // may be another value; must not crash
    }
  }
}

TEST_CASE("what a reader skips is checked like what it reads") {
  const auto with_unknown = [](const Bytes& member) { return codec::decode<OlderOuter>("\x92\x07" + member); };
  const auto nested = [](size_t depth) { return Bytes(depth, '\x91') + '\x01'; };
  CHECK(with_unknown(nested(31)));
  for (const Bytes& bad : {nested(32), Bytes{}, Bytes{"\xc1"}, Bytes{"\xc4\x02x"}, Bytes{"\x92\x01"}}) {
    const auto read = with_unknown(bad);
    REQUIRE_FALSE(read);
    CHECK(read.error().message == "malformed MessagePack");
  }
  CHECK(with_unknown("\x01\x01").error().message == "bytes follow the MessagePack value");
  CHECK(codec::decode<OlderOuter>("\x91\xc0").error().message == "a message does not have the expected shape");
}

TEST_CASE("decoding in one pass accepts what checking first and reading then accepts") {
  const Bytes good = codec::encode(Outer{1, -300, {{RangeId{70000}, "x"}, {RangeId{2}, std::nullopt}}, Inner{{}, Bytes(300, 'y')}});
  size_t accepted = 0;
  size_t differing = 0;
  for (size_t at = 0; at < 32; ++at) {
    for (int byte = 0; byte < 256; ++byte) {
      Bytes changed = good;
      changed[at] = static_cast<char>(byte);
      Outer expected;
      auto checked = codec::Unpacker::parse(changed);
      if (checked) codec::unpack(*checked, expected);
      const auto decoded = codec::decode<Outer>(changed);
      accepted += decoded ? 1 : 0;
      differing += (checked && checked->ok() ? decoded == expected : !decoded) ? 0 : 1;
    }
  }
  CHECK(differing == 0);
  CHECK(accepted > 1000);
}

TEST_CASE("a header that claims more items than there are bytes allocates nothing") {
  CHECK_FALSE(codec::decode<Outer>(BytesView{"\xdd\xff\xff\xff\xff", 5}));
}

namespace {

struct Brief {
  uint32_t first = 0;
  bool second = true;
  Bytes third;

  bool operator==(const Brief&) const = default;
  static constexpr bool omits_defaults = true;
  static constexpr auto fields() { return FieldList<&Brief::first, &Brief::second, &Brief::third>{}; }
};

}  // namespace

TEST_CASE("members at the end that have their defaults are left out, where a struct says so") {
  CHECK(codec::encode(Brief{}) == "\x90");
  CHECK(codec::encode(Brief{7, true, {}}) == "\x91\x07");
  for (const Brief& value : {Brief{}, Brief{7, true, {}}, Brief{0, false, {}}, Brief{0, true, "x"}})
    CHECK(codec::decode<Brief>(codec::encode(value)) == value);
}
