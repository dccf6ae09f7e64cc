// Tells ddb's marks from a client's comments, where a definition enters or leaves as text.
//
// A mark is a comment (marks.hpp), so a client may write one by accident. A client may also send real ones: it loads a dump, or rebuilds
// a table from its text in sqlite_schema. Therefore each mark leaves ddb behind a *seal*, and only a sealed mark counts when it returns.
// Any other comment that looks like a mark gets a tab in place of its first space, so no release reads it.
//
//   a client sends                              ddb stores                           sqlite_schema and dumps show
//   CHECK (/* not valid */ a > 0)               CHECK (/*<tab>not valid */ a > 0)    the same
//   CHECK (/*ddb*//* not valid */ a > 0)        CHECK (/* not valid */ a > 0)        CHECK (/*ddb*//* not valid */ a > 0)
//
// Stored texts have no seals, and to SQLite and release 0.5.0 a seal is one more comment. Only sessions of clients are screened
// (Session::screen_comments()). The code that writes a definition for such a session seals it, as for any other reader. A PostgreSQL
// client's statement is translated without its comments, sealed or not, and is screened by its reader if it runs in SQLite's dialect.
//
// Releases up to 0.5.0 printed no seals, and their text cannot be told from a client's. So unsealed marks still count in a transaction
// that begins as a dump or a feed does, in an SQLite file, in a load by their ddb-route, and after PRAGMA unsealed_marks = ON. Elsewhere
// the result has a warning, which HTTP and SQLite's API cannot pass on.
// The expiry rule needs no seal: its comment names ddb, and ddb-space(7) documents it.
//
// A seal prevents accidents, and is no secret. Whoever writes one can state any fact of an object that the role may define, even a false
// one, such as a source that differs from the expression. That gives no right: privileges are checked on the text that is stored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"

namespace ddb::sql {

constexpr std::string_view unsealed_mark_warning =
    "a comment looks like one of ddb's marks, and has no effect: "
    "if ddb 0.5.0 or earlier has printed this definition, run it after PRAGMA unsealed_marks = ON";

// These take one statement, and also change the literal of its SET DEFINITION.

/// Puts a seal before each mark that has none.
std::string with_seals(std::string_view statement);
/// Returns the statement as it is stored.
std::string without_seals(std::string_view statement);
/// Makes plain comments of the marks that have no seal. Offsets stay.
std::string with_plain_comments(std::string_view statement);

/// True if it is the first statement of a dump or a feed, in their spelling.
bool is_dump_pragma(std::string_view statement);
/// True if ddb-route of 0.5.0 or earlier sends this before definitions whose marks have no seals. With --batch it sends no BEGIN of a
/// dump, and an import has none. `is_first`: the session has run no statement.
bool begins_unsealed_load(std::string_view statement, bool is_first);
/// Returns such a statement behind a seal, which tells a gateway that the client is a later one.
std::string as_sealing_client(std::string_view statement);

/// Follows the statements of one client, and decides which of its comments are marks.
class CommentScreen {
 public:
  struct Definition {
    std::string text;     // as it is stored
    std::string warning;  // empty: no comment was made plain
  };
  /// Screens a CREATE or ALTER. A dump ends with its transaction, also if an error has ended that.
  Definition screen(std::string_view definition, bool in_transaction);

  /// Call it after each statement that has succeeded.
  void note(StatementKind kind, std::string_view statement) {
    if (kind == StatementKind::pragma || head_ != DumpHead::none) follow(kind, statement);
  }
  /// Call it after a statement has failed and left no transaction open.
  void note_end_by_error() {
    if (head_ == DumpHead::complete) head_ = DumpHead::keys_off;
  }
  /// The end of a transaction ends a dump.
  bool takes_unsealed_marks(bool in_transaction = true) const {
    return setting_.value_or(in_transaction && head_ == DumpHead::complete);
  }

 private:
  /// How much the client has sent of the statements with which dumps and feeds begin.
  enum class DumpHead : uint8_t { none, keys_off, complete };
  void follow(StatementKind kind, std::string_view statement);

  DumpHead head_ = DumpHead::none;
  std::optional<bool> setting_;  // of PRAGMA unsealed_marks; nullopt: auto
};

}  // namespace ddb::sql
