#include "batch/row_decoder.hpp"

#include <doctest/doctest.h>

#include "codec/group_key.hpp"

using namespace ddb;

TEST_CASE("row decoder: values come from cells, keys and defaults, in any layout of the key") {
  const std::string name(2000, 'n');
  const codec::ValueView nine = int64_t{9};
  const std::vector<batch::ColumnSource> sources{{{4, {}, codec::encode_row(0, {&nine, 1})}},
                                                 {{2, 2, {}}, {.real = true}},
                                                 {{3, {}, {}}},
                                                 {{1, 1, {}}, {.descending = true}},
                                                 {{0, 0, {}}},
                                                 {{3, {}, {}}},
                                                 {{UINT32_MAX, {}, {}}}};
  Bytes key;
  SUBCASE("a plain table") { codec::append_key_prefix(key, 300, 0); }
  SUBCASE("in a group") { key = codec::logical_prefix({.group = 5, .table = 6, .index = 7}); }
  SUBCASE("spread") { key = codec::logical_prefix({.group = 5, .table = 6, .index = 7, .hash = 1}); }
  codec::append_key_part(key, int64_t{-4});
  codec::append_key_part(key, std::string_view{name}, {.descending = true});
  codec::append_key_part(key, 2.0);
  key = codec::stored_key(key);
  const Bytes old_row = codec::encode_row(1, std::vector<codec::ValueView>{{}, {}, {}, 1.5});
  const Bytes new_row =
      codec::encode_row(2, std::vector<codec::ValueView>{{}, std::string_view{"N"}, {}, codec::BlobView{"b"}, {}});

  batch::RowDecoder decoder{sources};
  REQUIRE(decoder.add(key, old_row));
  REQUIRE(decoder.add(key, new_row));
  const batch::Chunk chunk = decoder.finish();
  const std::vector<codec::Value> expected[] = {{int64_t{9}, 2.0, 1.5, name, int64_t{-4}, 1.5, {}},
                                                {{}, 2.0, codec::Blob{"b"}, std::string{"N"}, int64_t{-4}, codec::Blob{"b"}, {}}};
  REQUIRE(chunk.size == 2);
  for (uint32_t row = 0; row < chunk.size; ++row)
    for (size_t i = 0; i < sources.size(); ++i) CHECK((chunk.columns[i].value(row) == expected[row][i]));

  for (size_t size = 0; size < new_row.size(); ++size) CHECK_FALSE(batch::RowDecoder{sources}.add(key, new_row.substr(0, size)));
  CHECK_FALSE(batch::RowDecoder{sources}.add(key.substr(0, 20), old_row));
}
