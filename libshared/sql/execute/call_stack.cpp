#include "sql/execute/call_stack.hpp"

#include <sqlite3.h>

#include <utility>

#include "sql/write/with_parts.hpp"

namespace ddb::sql {

CallStack::CallStack(const SessionSettings& settings, Workspace& work, CurrentTransaction& txn)
    : settings_{settings}, work_{work}, txn_{txn} {
  work.add_function(internal::keep_function, -1, &frame_, [](sqlite3_context* context, int count, sqlite3_value** values) {
    for (int i = 0; i < count; ++i) Workspace::owner_of<StackFrame>(context).kept.push_back(codec::to_owned(view_of(values[i])));
    sqlite3_result_int(context, 0);
  });
}

Result<void> CallStack::enter_stage(bool claims) {
  if (is_in_stage_) return {};
  auto begun = work_.stages().begin_run(claims, settings_.foreign_keys);
  is_in_stage_ = begun.has_value();
  return begun;
}

void CallStack::leave_stage() {
  if (std::exchange(is_in_stage_, false) && work_.stages().end_run()) txn_.set_lost();
}

SqlResult<void> CallStack::begin_nested_write() {
  if (is_writing_)
    return refuse_nested("a function cannot change rows while a row is being written", "a CHECK has called it: use a trigger");
  ++nested_writes_;
  leave_stage();
  txn_->buffer().see(nullptr);
  return {};
}

SqlResult<void> CallStack::begin_nested_definition() {
  if (frame_.pins_schema || is_writing_)
    return refuse_nested("a function cannot change the schema while the calling statement reads rows",
                         "call it from a loop of PL/pgSQL: FOR r IN SELECT ... LOOP");
  note_lasting_change();
  ++nested_definitions_;
  return begin_nested_write();
}

CallStack::Reading::Reading(CallStack& stack, const Plan& plan, Cursors cursors)
    : buffer_{stack.txn_->buffer()},
      pins_schema_{stack.frame_.pins_schema,
                   stack.frame_.pins_schema || ((!plan.calls || plan.calls->has_cursors) && cursors == Cursors::open)},
      needs_snapshot_{stack.frame_.needs_snapshot, stack.frame_.needs_snapshot || !plan.calls || plan.calls->reads_relations} {
  if (plan.calls && plan.calls->reads_relations && buffer_.seen() == nullptr) buffer_.see(&past_.emplace(buffer_));
}

CallStack::Reading::~Reading() {
  if (past_) buffer_.see(nullptr);
}

CallStack::Started::Started(CallStack& stack) : start_{stack.frame_.start, start_of(stack)} {}

StatementStart CallStack::Started::start_of(CallStack& stack) {
  const StackFrame& frame = stack.frame_;
  WriteBuffer& buffer = stack.txn_->buffer();
  if (frame.start.writes != nullptr) return frame.start;
  if (frame.with != nullptr) return {&*frame.with->snapshot, frame.with->definitions};
  if (buffer.seen() != nullptr) return {};
  return {frame.snapshot != nullptr ? frame.snapshot : &past_.emplace(buffer), stack.nested_definitions_};
}

/// An index that a function has made since the start has no entries as of then.
const WriteBuffer::Past* CallStack::stable_writes() const {
  const bool holds = frame_.start.writes != nullptr && frame_.start.definitions == nested_definitions_;
  return holds ? frame_.start.writes : txn_->buffer().seen();
}

CallStack::BetweenSteps::BetweenSteps(CallStack& stack, bool sees_past, bool shares_loads)
    : buffer_{stack.txn_->buffer()}, past_{buffer_.seen()}, reads_{stack.work_.tables(), shares_loads} {
  if (!sees_past) buffer_.see(nullptr);
}

}  // namespace ddb::sql
