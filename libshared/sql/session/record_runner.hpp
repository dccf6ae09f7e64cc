// Runs the definitions that arrive as records or restatements, and not as SQL. They go straight to the transaction's draft.
#pragma once

#include <span>
#include <string_view>

#include "sql/parse/restatement.hpp"
#include "sql/session/session_context.hpp"
#include "sql/session/transaction_block.hpp"
#include "sql/session/turn_taker.hpp"

namespace ddb::sql {

class RecordRunner : private SessionContext {
 public:
  RecordRunner(const SessionContext& context, TransactionBlock& block, TurnTaker& turns)
      : SessionContext{context}, block_{block}, turns_{turns} {}

  /// As those of Session.
  SqlResult<void> define(const SchemaObject& object);
  SqlResult<void> define(const Policy& policy);
  SqlResult<void> restate(std::span<const Restatement> restatements);

 private:
  SqlResult<void> check(const SchemaObject& object);
  SqlResult<void> check_may_change(uint64_t id);
  SqlResult<void> begin_change(WriteTurn::Need need);
  SqlResult<void> store(const Restatement& record);
  void audit(std::string_view tag, std::string_view name, const SqlResult<void>& done) const;

  TransactionBlock& block_;
  TurnTaker& turns_;
  SchemaEditor& editor_ = executor_.schema_editor();
};

}  // namespace ddb::sql
