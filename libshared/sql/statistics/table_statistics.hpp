// What a sample tells about a table, and the selectivities that follow from it. These structs are stored: append fields only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "codec/key.hpp"

namespace ddb::sql {

/// A value as statistics keep it: an ascending key part. The end of a long one is replaced by its checksum.
Bytes sampled_form(const codec::ValueView& value, codec::Collation collation);

struct CommonValue {
  Bytes value;
  uint32_t count = 0;  // in the sample

  static constexpr auto fields() { return FieldList<&CommonValue::value, &CommonValue::count>{}; }
};

/// The values of one column, or of one expression of an index. A share is a fraction of the table's rows, from 0 to 1 whatever
/// the fields hold. Values are in sampled_form().
struct Distribution {
  uint32_t column = 0;     // its id, if `expression` is empty
  std::string expression;  // SQL
  codec::Collation collation = codec::Collation::binary;
  uint32_t sampled = 0;             // rows
  uint32_t nulls = 0;               // among these
  uint64_t distinct = 0;            // estimated for the whole table, without NULL
  std::vector<CommonValue> common;  // most frequent first
  std::vector<Bytes> bounds;        // of an equi-depth histogram of all values but NULL, ascending

  double null_share() const;
  /// Of rows that equal a value which is not known yet.
  double average_share() const;
  double equal_share(BytesView value) const;
  /// Both bounds are inclusive; an empty one is open.
  double range_share(BytesView lower, BytesView upper) const;

  static constexpr auto fields() {
    return FieldList<&Distribution::column, &Distribution::expression, &Distribution::collation, &Distribution::sampled,
                     &Distribution::nulls, &Distribution::distinct, &Distribution::common, &Distribution::bounds>{};
  }
};

struct KeyStatistics {
  uint64_t index = 0;              // its id; zero: the primary key
  std::vector<uint64_t> distinct;  // values of its first column, of its first two, and so on

  static constexpr auto fields() { return FieldList<&KeyStatistics::index, &KeyStatistics::distinct>{}; }
};

struct TableStatistics {
  /// Statistics of smaller tables are not stored, and a statement that reads only such tables is planned without any.
  static constexpr uint64_t large_rows = 1000;

  uint64_t rows = 0;
  std::vector<Distribution> distributions;
  std::vector<KeyStatistics> keys;

  /// Of the expression, or of the column if that is empty. nullptr: it was not sampled.
  const Distribution* find(uint32_t column, std::string_view expression = {}) const;
  /// Distinct values of the first `columns` of a key; zero: unknown.
  uint64_t distinct(uint64_t index, size_t columns) const;

  static constexpr auto fields() {
    return FieldList<&TableStatistics::rows, &TableStatistics::distributions, &TableStatistics::keys>{};
  }
};

}  // namespace ddb::sql
