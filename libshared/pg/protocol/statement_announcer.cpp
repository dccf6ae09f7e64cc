#include "pg/protocol/statement_announcer.hpp"

#include <map>
#include <utility>

#include "pg/execute/upcoming.hpp"
#include "pg/parse/scan.hpp"
#include "pg/protocol/extended_query.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/values.hpp"
#include "sql/execute/prefetcher.hpp"

namespace ddb::pg {

namespace {

constexpr size_t lookahead_bytes_max = 64 << 10;
constexpr size_t lookahead_text_bytes_max = 4 << 10;

bool is_worth_reading(std::string_view text) { return text.size() <= lookahead_text_bytes_max && is_query(text); }

}  // namespace

void StatementAnnouncer::step() {
  if (covered_ == 0 || flushes_ != output_.flushes()) return close();
  --covered_;
}

void StatementAnnouncer::close() {
  has_announced_ = false;
  covered_ = 0;
  if (connection_.is_open()) connection_->prefetcher()->end(this);
}

/// A second guess may keep the timestamp of the first, so it lists no statement that the first has not seen.
void StatementAnnouncer::guess(const Statement& statement, Parameters parameters, const std::function<void()>& list) {
  if (!connection_.is_open()) return;
  const bool is_covered = std::exchange(has_announced_, true);
  if (!connection_->prefetcher()->announce(this, upcoming(statement, parameters))) return;
  listed_ = 0;
  listed_max_ = is_covered ? covered_ : SIZE_MAX;
  list();
  covered_ = listed_;
  flushes_ = output_.flushes();
}

bool StatementAnnouncer::expect(const Statement* statement, Parameters parameters) {
  const bool is_listed =
      statement != nullptr && listed_ < listed_max_ && connection_->prefetcher()->expect(upcoming(*statement, parameters));
  listed_ += is_listed ? 1 : 0;
  return is_listed;
}

void StatementAnnouncer::announce(const Statement& statement, Parameters parameters, std::span<const std::string_view> later) {
  guess(statement, parameters, [&] {
    for (const std::string_view text : later) {
      if (!is_worth_reading(text)) return;
      std::vector<sql::Parameter> values;
      auto next = shared_.find(text, values);
      if (next == nullptr) next = planner_.read(text).value_or(nullptr);
      if (!expect(next.get(), values)) return;
    }
  });
}

void StatementAnnouncer::announce(const Statement& statement, Parameters parameters, MessageReader& later) {
  guess(statement, parameters, [&] {
    if (const Message* const first = later.peek()) list_messages(*first, later.ahead(lookahead_bytes_max));
  });
}

/// Up to the next Sync or Flush, where the client gets answers.
void StatementAnnouncer::list_messages(const Message& first, MessageReader rest) {
  std::map<std::string, std::shared_ptr<Statement>> by_name, by_text;  // of the Parse messages among them
  std::shared_ptr<Statement> bound;
  SqlResult<std::vector<sql::Parameter>> values;
  for (const Message* message = &first; message != nullptr; message = rest.peek() != nullptr ? &rest.take() : nullptr) {
    if (const auto* const parse = std::get_if<Parse>(message)) {
      std::shared_ptr<Statement>& known = by_text[parse->sql];
      if (known == nullptr || known->origin.types != parse->types) known = read(*parse);
      by_name[parse->statement] = known;
    } else if (const auto* const bind = std::get_if<Bind>(message)) {
      if (const auto parsed = by_name.find(bind->statement); parsed != by_name.end()) bound = parsed->second;
      else if (const auto kept = prepared_.find(bind->statement)) bound = **kept;
      else return;
      if (bound == nullptr || bound->parameter_types.size() != bind->values.size()) return;
      values = parameters_of(*bind, *bound, state_);
    } else if (std::holds_alternative<Execute>(*message)) {
      if (!values || !expect(bound.get(), *values)) return;
      bound = nullptr;
    } else if (!std::holds_alternative<Describe>(*message) && !std::holds_alternative<Close>(*message)) {
      return;
    }
  }
}

/// nullptr: it is no query or change, or has an error.
std::shared_ptr<Statement> StatementAnnouncer::read(const Parse& message) {
  if (auto known = shared_.peek_unnamed(message.types, message.sql)) return known;
  if (!check_utf8(message.sql) || !is_worth_reading(message.sql)) return nullptr;
  const auto parts = split(message.sql);
  auto statement = parts.size() == 1 ? planner_.read(parts.front(), message.types).value_or(nullptr) : nullptr;
  if (statement == nullptr) return nullptr;
  std::vector<uint32_t>& types = statement->parameter_types;
  types = statement->origin.types = message.types;
  types.resize(statement->written.parameter_count);
  for (const auto& [number, type] : statement->written.parameters)
    if (number <= types.size() && types[number - 1] == oid::unknown) types[number - 1] = type;
  return statement;
}

}  // namespace ddb::pg
