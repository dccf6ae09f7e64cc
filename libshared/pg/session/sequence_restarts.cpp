#include "pg/session/sequence_restarts.hpp"

#include <fmt/format.h>

#include "sql/numbering/sequence.hpp"

namespace ddb::pg {

SqlResult<void> SequenceRestarts::note(const std::string& sequence) {
  const auto schema = connection_->present_schema();
  const auto found = sql::find_sequence(*schema, sequence);
  if (!found) return {};
  const std::string name = sql::quote_text(sequence);
  const std::string query = fmt::format("VALUES (sequence_last_value({0})), (sequence_uncalled_value({0}))", name);
  FirstColumn last;
  if (auto read = connection_->execute(query, {}, last); !read) return std::unexpected(read.error());
  // Numbers that others have drawn meanwhile stay drawn.
  const bool ascends = found->sequence.increment > 0;
  if (const auto* const first = std::get_if<int64_t>(&last.values.at(1)))
    undo_.push_back(fmt::format(
        "SELECT setval({0}, {2}, 0) WHERE sequence_uncalled_value({0}) NOT NULL OR ifnull(sequence_last_value({0}) {1} {2}, 1)",
        name, ascends ? "<" : ">", *first));
  else if (const auto* const value = std::get_if<int64_t>(&last.values.at(0)))
    undo_.push_back(fmt::format("SELECT setval({0}, {1}({2}, coalesce(sequence_last_value({0}), {2})))", name,
                                ascends ? "max" : "min", *value));
  return {};
}

void SequenceRestarts::end_transaction(bool committed) {
  if (committed) undo_.clear();
  undo_to(0);
}

/// A failure is no matter for the rollback: the sequence may have gone with it.
void SequenceRestarts::undo_to(size_t kept) {
  for (; undo_.size() > kept; undo_.pop_back()) (void)connection_->execute(undo_.back());
}

}  // namespace ddb::pg
