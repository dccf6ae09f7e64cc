// Where one statement of a script ends and the next begins.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::sql {

struct Token;

/// Cuts a script into statements as it arrives, as the sqlite3 shell does: semicolons inside strings,
/// comments and trigger bodies do not count. It takes linear time, however the text is cut into pieces.
class StatementSplitter {
 public:
  /// Adds text. It is kept until the statements in it have been taken.
  void feed(std::string_view text);
  /// The next complete statement, semicolon included, valid until the next call of feed() or next().
  /// False: more text is needed. White space and comments before a statement come with it.
  bool next(std::string_view& statement);
  /// Before next(): a line that begins with a dot, or with # for a comment, where a statement could begin is a command to whoever
  /// runs the script. It comes with its newline and all that stands before it. `ended`: no text will follow. nullopt: the line goes on in the next piece.
  std::optional<bool> next_command(std::string_view& command, bool ended);
  /// So many bytes of rest() are whole statements, and somebody has run them.
  void skip(size_t bytes);
  /// What is left when the input ends: an unfinished statement, or white space and comments.
  std::string_view rest() const { return std::string_view{text_}.substr(end_); }
  /// Bytes so far of the literal, quoted name, comment or command that rest() ends in; zero: it ends in none.
  size_t unfinished_bytes() const { return closer_.empty() && command_bytes_ == 0 ? 0 : text_.size() - opened_; }
  /// Line on which the text last returned by next() begins, or by rest() when next() returned false; from 1.
  size_t line() const { return line_; }

 private:
  /// How far the statement in hand has got towards a trigger, whose body holds semicolons.
  ///
  ///   start -CREATE-> create -TRIGGER-> body -;-> body_semi -END-> body_end -;-> (complete)
  ///   start, create -other word-> plain -;-> (complete)         body_semi, body_end -other-> body
  enum class State : uint8_t { start, create, plain, body, body_semi, body_end };
  bool ends_statement(const Token& token);
  void pass();  // what was returned last
  void open(std::string_view closer, size_t opener_bytes);
  bool skip_to_closer();
  bool skip_blanks();
  void suspend(const Token& token);
  void restart();

  std::string text_;
  size_t begin_ = 0;    // of the statement that next() returned last
  size_t end_ = 0;      // of that statement: the one in hand begins here
  size_t scanned_ = 0;  // tokens up to here have passed through state_
  size_t line_ = 1;     // of begin_
  std::string_view closer_;   // what ends the comment or quoted token that scanned_ is in; empty: it is between tokens
  size_t opened_ = 0;         // where that began
  size_t command_bytes_ = 0;  // of an unfinished command, which have no newline
  bool has_token_ = false;    // the statement in hand, before scanned_
  State state_ = State::start;
  char before_ = '\n';   // the character before text_
};

/// Nothing but white space, comments and semicolons.
bool is_blank(std::string_view sql);
/// The semicolon that ends the statement: on a new line if a comment would swallow it.
std::string_view terminator_of(std::string_view statement);
/// Without the line ends between its tokens. Comments in /* */ stay: PostgreSQL's attributes are stored in them.
std::string on_one_line(std::string_view statement);
/// True if two texts differ only in white space and comments.
bool has_same_tokens(std::string_view a, std::string_view b);
/// Up to the first word PASSWORD, also one in a string or a comment: the body of a function may set one.
std::string_view before_password(std::string_view text);
/// False if the text would end a comment around it.
inline bool fits_in_comment(std::string_view text) { return !text.contains("*/"); }
/// True if a comment between its tokens has the words.
bool has_comment(std::string_view text, std::string_view words);

}  // namespace ddb::sql
