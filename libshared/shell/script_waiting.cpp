// Dumps have their tables in any order, and SQLite minds foreign keys only when it is asked to: rows that refer to what is yet to come
// wait for it, in a transaction.
#include <algorithm>
#include <array>
#include <utility>

#include "base/cause.hpp"
#include "shell/script.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

std::string_view word_at(std::string_view text, sql::Lexer& lexer) {
  const sql::Token token = lexer.next();
  return text.substr(token.offset, token.size);
}

/// What a dump consists of, between its first row and its last index.
bool is_of_dump(std::string_view statement) {
  sql::Lexer lexer{statement};
  const std::string first = sql::to_lower(word_at(statement, lexer));
  const std::string_view second = word_at(statement, lexer);
  constexpr std::array<std::string_view, 5> words{"", "insert", "replace", "create", "analyze"};
  if (first == "pragma") return !sql::equal_nocase(second, "foreign_keys");  // which nobody heeds in a transaction
  if (first == "delete") return sql::equal_nocase(word_at(statement, lexer), "sqlite_sequence");
  return std::ranges::find(words, first) != words.end();
}

/// A foreign key that may yet be kept.
bool lacks_parent(const sql::SqlError& error) {
  return error.sqlstate == "23503" || error.error.cause == Cause::no_parent_key ||
         (error.error.cause == Cause::no_such_table && !error.error.about().table.empty());
}

}  // namespace

/// After an error: true if the statement is to run again, since what it lacks may come before the commit.
bool Script::waits_for_parent(std::string_view text, Place place, const sql::SqlError& error) {
  if (text_.ending != Ending::may_be_cut || settings_.keep_going || !lacks_parent(error) || !is_of_dump(text)) return false;
  if (std::exchange(defers_keys_, true)) return false;
  if (!session_.in_transaction()) {
    if (!session_.execute("BEGIN")) return false;
    waits_since_ = place;
  }
  return session_.execute("PRAGMA defer_foreign_keys = ON").has_value();
}

/// Before a statement that is no dump's, and at the end of the text. What is still lacking is told where rows began to wait for it, and
/// leaves all as it was there.
Result<void> Script::end_waiting() {
  defers_keys_ = defers_keys_ && session_.in_transaction();
  const auto since = std::exchange(waits_since_, {});
  if (!since || !session_.in_transaction()) return {};
  defers_keys_ = false;
  auto done = session_.execute("COMMIT");
  if (done) return {};
  session_.rollback();
  return complain(*since, std::move(done.error()));
}

Result<void> Script::end_waiting_before(std::string_view statement) {
  return waits_since_ && is_of_dump(statement) ? Result<void>{} : end_waiting();
}

/// A batch whose rows wait for others goes on, and is committed when these have come. It is asked less and less often.
Result<void> Script::end_batch() {
  if (!session_.in_transaction() || text_.ending != Ending::may_be_cut || settings_.keep_going) return execute_commit();
  auto done = session_.execute("COMMIT");
  if (done) return {};
  if (!lacks_parent(done.error()) || !session_.in_transaction()) return complain(batch_place_, std::move(done.error()), "COMMIT");
  batch_size_ = std::max(options_.batch, batched_ * 2);
  return {};
}

}  // namespace ddb::shell
