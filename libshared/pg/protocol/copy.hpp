// COPY's text, CSV and binary formats (PostgreSQL 15 documentation, COPY, File Formats).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/type/encoding.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// The binary format begins with this, flags and the length of an extension; behind the rows stands -1 for one's width.
constexpr std::string_view copy_signature{"PGCOPY\n\377\r\n\0", 11};

/// The fields of one row; nullopt: NULL.
using CopyRow = std::span<const std::optional<std::string_view>>;

/// Cuts rows out of a stream of untrusted bytes. Memory: what was fed and not taken; a row has at most row_bytes_max.
class CopyReader {
 public:
  static constexpr size_t row_bytes_max = 64 << 20;

  explicit CopyReader(const CopyCommand& command) : options_{command} {}
  /// Names the fields, for HEADER MATCH and the FORCE options. Call it before the first row. 42P10.
  SqlResult<void> expect(std::vector<std::string> columns);
  void feed(std::string_view bytes);
  /// The last line may lack its newline.
  void finish() { finished_ = true; }
  /// Valid until the next call, or feed(). nullopt: more bytes are needed, or none are left. 22P04: no row; 54000: too long.
  SqlResult<std::optional<CopyRow>> next();
  size_t line() const { return line_; }  // of the last row, from 1; in binary its number

 private:
  std::optional<std::string_view> take_line();
  SqlResult<std::optional<CopyRow>> binary_row();
  void cut_text(std::string_view line);
  SqlResult<void> cut_csv(std::string_view line);
  bool is_null_text(bool was_quoted) const;

  const CopyCommand& options_;
  std::vector<std::string> columns_;
  std::string buffer_;
  std::vector<std::optional<std::string_view>> fields_;  // of the last row: in buffer_, or in unescaped_
  std::string unescaped_;                                // has room for the whole line, so it does not move
  size_t begin_ = 0;    // of the line in hand
  size_t scanned_ = 0;  // no line ends before this
  bool quoted_ = false; // there, in CSV
  bool finished_ = false;
  bool ended_ = false;  // "\." came, or a width of -1: the rest does not count
  size_t line_ = 0;
};

/// What the command says, or else the client's.
inline Encoding encoding_of(const CopyCommand& command, const Encoding& clients) {
  return command.encoding.empty() ? clients : Encoding::named(command.encoding).value_or(Encoding{});
}

/// 42P10: a FORCE option names another column than these.
SqlResult<void> check_forced(const CopyCommand& options, const std::vector<std::string>& columns);

/// Appends one field, its delimiter before it unless it is the first.
void put_copy_field(Bytes& out, const CopyCommand& options, bool first, const std::optional<std::string_view>& text,
                    bool forces_quotes = false);

}  // namespace ddb::pg
