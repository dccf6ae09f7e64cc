// The rows of a dump, which are most of its statements: many of them go in together, and nobody can tell.
#include <utility>

#include "shell/script.hpp"

namespace ddb::shell {

/// Where nobody looks at single statements, and none of them is a transaction of its own.
bool Script::groups_rows() const {
  const bool watched = settings_.echo || settings_.changes || settings_.timer || settings_.plans;
  const bool room = options_.batch == 0 || batched_ + rows_.rows() + 1 < batch_size_;  // what fills a batch also ends it
  return text_.ending == Ending::may_be_cut && !watched && room && session_.in_transaction();
}

/// The next statement, if it is one of many.
bool Script::take_row() {
  const std::string_view text = text_.splitter.rest();
  const bool first = rows_.empty();
  const size_t bytes = rows_.take(text);
  if (bytes == 0) return false;
  if (first && (dumped_text_.fills_part(text.substr(0, bytes)) || virtual_.look_at(text.substr(0, bytes)))) {
    (void)rows_.give_up();
    return false;
  }
  text_.splitter.skip(bytes);
  return true;
}

/// `all` false: one stays, since what follows may ask for its changes().
Result<void> Script::put_rows_in(bool all) {
  if (options_.before) options_.before();
  std::string in;
  const size_t rows = rows_.rows();
  auto done = rows_.insert(session_, all, in);
  batched_ += rows - rows_.rows();
  text_.place = ahead(in);
  const auto given = options_.after ? options_.after() : Result<void>{};
  if (options_.progress) options_.progress();
  if (done) return given ? Result<void>{} : complain(text_.place, given.error());
  // Their statement has changed nothing. One by one they say which it was, unless they have no transaction any more to be in.
  const std::string left = rows_.give_up();
  if (stopping_ || !session_.in_transaction()) return complain(text_.place, std::move(done.error()));
  return run_one_by_one(left);
}

Result<void> Script::run_one_by_one(std::string_view text) {
  sql::StatementSplitter statements;
  statements.feed(text);
  Result<void> first;
  for (std::string_view statement; (first || settings_.keep_going) && statements.next(statement);) {
    auto done = run_statement(statement);
    if (!done && first) first = std::move(done);
  }
  return first;
}

}  // namespace ddb::shell
