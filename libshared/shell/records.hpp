// Records of CSV, TSV and JSON, out of a file that comes in pieces. A bad record spoils nothing but itself, unless its
// quotes do not match: then it may have taken others with it, and says so.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codec/value.hpp"
#include "shell/json_objects.hpp"
#include "shell/written_value.hpp"

namespace ddb::shell {

/// csv   RFC 4180: quotes only around a whole field, blanks beside them aside, and "" inside; a field without quotes that is empty
///       is NULL, and one of \x and hex digits a blob
/// tsv   as cli::Format::tsv writes it: \t \n \r \\ \N, \x and hex digits for a blob; no other escapes
/// json  an object per line, or an array of them, or one after the other; nested values are their JSON text, "\\x" and hex digits a blob
/// Lines end in \n or \r\n, or all in \r; the last one perhaps in nothing. The text has no mark in front (TextDecoder).
enum class RecordFormat : uint8_t { csv, tsv, json };

struct RecordStyle {
  RecordFormat format = RecordFormat::csv;
  // Of csv:
  char separator = ',';
  char end = '\n';      // of records; another one than a newline is taken alone, and quotes mean nothing
  bool padded = false;  // a blank stands behind each separator, and belongs to it
  bool plain = false;   // no text stands for a blob
};

struct Record {
  size_t line = 0;                  // it begins there, or its number (RecordReader::numbers); from 1
  std::vector<std::string> names;   // json: by position
  std::vector<WrittenValue> fields;
  std::vector<codec::Value> values;  // what the fields are in the columns of these names; for who puts them there
  std::string trouble;              // not empty: what is wrong; the rest is not to be used
  bool blank = false;               // a line without any text
  bool astray = false;              // it has a quote too many, or no end, and lines that may be other records
};

class RecordReader {
 public:
  static constexpr size_t record_bytes_max = 16 << 20;

  explicit RecordReader(RecordStyle style) : style_{style} {}

  /// More bytes; empty: the end. Memory: what next() has not taken, and of an oversized record nothing.
  void feed(std::string_view bytes);
  /// nullopt: more bytes are needed, or that was all.
  std::optional<Record> next();
  /// After next() has asked for more: the record in hand, if it is known to be too long. next() gives it too, at its end.
  std::optional<Record> oversized() const;
  /// Objects have numbers, from 1, in place of lines: several may be in one line, or one in several. Known with the first record.
  bool numbers() const { return numbers_; }

 private:
  /// Of the text so far, in CSV:  start -"-> quoted -"-> closing -"-> quoted;  start, plain, closing, closed -separator-> start;
  /// start -blank-> start;  closing -blank-> closed
  enum class State : uint8_t { start, plain, quoted, closing, closed };
  /// What ends lines is known from the first on.
  enum class LineEnd : uint8_t { unknown, newline, carriage_return };
  bool cut();  // true: [begin_, scanned_) is a record with its newline, if it has one
  bool find_json_layout();
  std::optional<Record> next_object();
  Record bad_object(std::string trouble);
  bool ends_line(char c);
  bool has_quotes() const { return style_.format == RecordFormat::csv && style_.end == '\n'; }
  void step(char c);
  Record parse(std::string_view text) const;
  void parse_csv(std::string_view text, Record& record) const;
  void parse_tsv(std::string_view text, Record& record) const;

  const RecordStyle style_;
  std::string buffer_;
  size_t begin_ = 0;
  size_t scanned_ = 0;
  size_t line_ = 1;       // of scanned_
  size_t first_line_ = 1; // of the record in hand
  State state_ = State::start;
  LineEnd line_end_ = LineEnd::unknown;
  bool oversized_ = false;
  bool ended_ = false;
  // Of JSON:
  bool layout_known_ = false;
  size_t undecided_bytes_ = 0;  // that did not tell the layout
  bool numbers_ = false;
  JsonObjects objects_;
  size_t number_ = 0;  // of the last object
};

}  // namespace ddb::shell
