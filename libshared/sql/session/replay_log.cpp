#include "sql/session/replay_log.hpp"

namespace ddb::sql {

void ReplayLog::start(int attempts_max, const ChangeCounters::Values& counters) {
  entries_.clear();
  bytes_ = value_bytes_ = 0;
  is_complete_ = true;
  budget_ = RetryBudget{attempts_max};
  counters_ = counters;
}

void ReplayLog::add(std::string_view sql, const StatementResult& result, std::span<const Parameter> parameters,
                    const StatementOptions& options, Bytes&& rows) {
  bytes_ += sizeof(Entry) + sql.size() + parameters.size_bytes() + rows.size();
  for (const Parameter& parameter : parameters) {
    if (const auto* text = std::get_if<std::string>(&parameter.value)) value_bytes_ += text->size();
    if (const auto* blob = std::get_if<codec::Blob>(&parameter.value)) value_bytes_ += blob->bytes.size();
  }
  if (bytes_ > limit_bytes_ || value_bytes_ > value_bytes_max) give_up();
  if (!is_complete_) return entries_.clear();
  entries_.push_back({std::string{sql}, result, std::vector(parameters.begin(), parameters.end()), options, std::move(rows)});
}

void ReplayLog::truncate(size_t count) {
  while (entries_.size() > count) entries_.pop_back();
}

}  // namespace ddb::sql
