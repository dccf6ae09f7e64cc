// Converts imported values for their columns, in the same way for every file format.
#pragma once

#include <cstdint>
#include <string>

#include "codec/value.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

struct WrittenValue {
  enum class Kind : uint8_t {
    nothing,  // NULL, as each format writes it
    word,     // CSV and TSV do not say what it is
    text,     // in quotes
    literal,  // true, false or a number of JSON's, as it stands there
    blob,
  };
  Kind kind = Kind::nothing;
  std::string text = {};

  /// It has text that is not only blanks.
  bool says_something() const;
};

/// What a column is for, by its declaration.
enum class ColumnKind : uint8_t {
  any,      // without a type, or BLOB: a word that SQL would print for a number is that number, others are texts
  text,     // what is written, to the last zero
  number,   // true and false are 1 and 0
  real,     // the same
  decimal,  // the same, kept as a text with all its digits
  boolean,  // as PostgreSQL reads it: t, yes, on and 1, in any letter case
  other,    // UUIDs, JSON and the like: SQLite's affinity decides
  date,     // or a time: the same
};
ColumnKind kind_of(const sql::Column& column);

/// How a file writes its numbers.
struct NumberStyle {
  char decimal = '\0';      // what stands before decimals, '.' or ','; zero: nobody has said
  bool semicolons = false;  // separate its fields, as where a comma stands before decimals: 1.234 may have thousands
};

struct ColumnValue {
  enum class Doubt : uint8_t {
    none,
    two_numbers,  // "1,5" and "1,234.50": it is one of two, and `value` is void
    no_number,    // the column is for numbers, and keeps a text
    no_boolean,
    rounded,  // the column cannot keep all its digits
    no_date,  // date functions would misread it, or not read it at all
  };
  codec::Value value = {};
  Doubt doubt = Doubt::none;
};

/// Nothing, and nothing but blanks, is NULL in all columns but those that keep any text: `any` and `text`.
ColumnValue value_in(ColumnKind kind, WrittenValue written, const NumberStyle& style);

}  // namespace ddb::shell
