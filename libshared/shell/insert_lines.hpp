// A fast parser for single-row INSERTs of literals, which make up most of a dump.
#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "codec/value.hpp"

namespace ddb::shell {

class InsertLines {
 public:
  InsertLines();
  ~InsertLines();

  /// If `text` begins with "INSERT INTO t VALUES(1,'x',NULL);", its bytes, with blanks before it; values() are what it holds. Names of
  /// columns may follow the table's; texts may be written as sqlite3 writes lines and control characters: replace('a\nb','\n',char(10))
  /// and unistr('a\u000ab'). Zero: it is another statement, or not whole: nothing is known about it.
  size_t take(std::string_view text);

  /// "INSERT INTO t", as the statement has it. The same as long as its statements look the same.
  const std::string& insert() const { return insert_; }
  /// Valid until the next take(), and as long as its text.
  std::span<const codec::ValueView> values() const { return values_; }

 private:
  class Cursor;
  struct Reals;
  bool find_head(std::string_view text);
  bool take_value(Cursor& in);
  bool take_number(Cursor& in);
  bool take_blob(Cursor& in);
  bool take_text(Cursor& in, std::string_view& text);
  bool take_replaced(Cursor& in, std::string_view& text);
  bool take_unistr(Cursor& in, std::string_view& text);
  std::string& keep(std::string text);

  std::string head_;  // of the last statement, up to its first value
  std::string insert_;
  std::vector<codec::ValueView> values_;
  std::deque<std::string> kept_;  // of values that are not in the text as they are
  size_t kept_count_ = 0;
  std::unique_ptr<Reals> reals_;
};

}  // namespace ddb::shell
