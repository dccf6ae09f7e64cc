// Keys of rows and index entries: byte strings that sort as SQLite sorts the values in them.
//
// A key is a prefix (table id, index id) and one part per key column. Parts are self-delimiting and none
// is a prefix of another, so keys sort by their first part, then their second, and so on.
//
//   part   NULL              05
//          number            floor(x) * 2 + (x has a fraction), shortest form, length in the first byte:
//                            0f..17 below zero, 18..20 from zero; a fraction adds the ordered double.
//                            |x| >= 2^63 and infinities: 0e or 21, then the ordered double
//          TEXT              30, bytes, 00      (00 and 01 inside are escaped as 01 01 and 01 02)
//                            by COLLATE decimal 2c, and the bytes of codec/decimal_order.hpp
//                            by the order of a type 30, and TextOrder::key() as such a text
//          BLOB              31, bytes, 00      (the same)
//   descending: every byte of the part complemented. No part begins with 00 or ff.
//
// Numbers that SQLite holds equal (1 and 1.0, 0 and -0.0) have equal bytes. These forms are on disk: never change.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "codec/value.hpp"

namespace ddb::codec {

/// SQLite's built-in collations, and its shell's for decimal numbers. Numbers are on disk: never reuse.
/// `of_program` is any that an application defines. A column can have it, but no key.
/// `of_type` is a TextOrder. A key can have it, but no column.
enum class Collation : uint8_t { binary = 0, nocase = 1, rtrim = 2, decimal = 3, of_program = 4, of_type = 5 };

/// An order of texts that a higher layer defines.
class TextOrder {
 public:
  virtual ~TextOrder() = default;
  /// Returns bytes that sort as the text does. Texts that are equal in this order have the same bytes.
  virtual Bytes key(std::string_view text) const = 0;
  /// Returns one of the texts that have this key.
  virtual std::string text(BytesView key) const = 0;
};

/// How one column takes part in a key.
struct KeyOrder {
  Collation collation = Collation::binary;
  bool descending = false;
  const TextOrder* of_type = nullptr;  // for that collation; without it a text can only be taken, as its bytes
  bool operator==(const KeyOrder&) const = default;
};

/// One id of a prefix. False: `key` begins with none.
void append_prefix_id(Bytes& key, uint64_t id);
bool take_prefix_id(BytesView& key, uint64_t& id);

/// Table and index ids, both from 1; index id zero is the table's rows. Table zero is no table: see system_table.
void append_key_prefix(Bytes& key, uint64_t table, uint64_t index);

/// What the system keeps beside the tables has keys of this table, by kind in place of the index. On disk: never reuse.
constexpr uint64_t system_table = 0;
constexpr uint64_t transaction_names = 1;  // sql/catalog/named_txn.hpp; 2: proto/held_ids.hpp
constexpr uint64_t schema_queue = 3;       // only locked, never written: sql/catalog/definition_locks.hpp; 4: database_numbers.hpp; 5: schema_copy.hpp

/// Appends one part. TEXT is folded by the collation; a NaN must not get here (SQLite stores NULL).
void append_key_part(Bytes& key, const ValueView& value, KeyOrder order = {});

/// The value that `key` begins with, and cuts its bytes off `key`. Numbers without a fraction in int64's
/// range come back as integers, TEXT as the collation folded it. bad_data when `key` begins with no part.
Result<Value> take_key_part(BytesView& key, KeyOrder order = {});

/// Cuts the first part off `key` without decoding it, and returns it; empty when there is none.
BytesView skip_key_part(BytesView& key, bool descending = false);

/// Cuts off what append_key_prefix wrote, or the prefix of a logical key of a group (group_key.hpp). bad_data when there is none.
Result<void> take_key_prefix(BytesView& key, uint64_t& table, uint64_t& index);

/// too_long above env::user_key_bytes_max; the message states the limit, and `what` (a table or index).
Result<void> check_key_length(BytesView key, std::string_view what);

}  // namespace ddb::codec
