#include "sql/write/deferred_triggers.hpp"

#include <algorithm>

#include "env/yield.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/write/program_triggers.hpp"

namespace ddb::sql {

void DeferredTriggers::undo_to(const Mark& mark) {
  events_.truncate(mark.events);
  for (size_t i = 0; i < next_.size(); ++i) next_[i] = std::min(next_[i], mark.next[i]);
}

SqlResult<void> DeferredTriggers::add(TriggerEvent event, size_t place) {
  event.deferred_place = place;
  const auto pushed = events_.try_push(std::move(event));
  return pushed ? SqlResult<void>{} : std::unexpected(to_sql_error(pushed.error()));
}

SqlResult<void> DeferredTriggers::run(const Defers& defers, const TriggerQueue::Visitor& fire) {
  for (;;) {
    const std::array due{defers(false) ? SIZE_MAX : next_[0], defers(true) ? SIZE_MAX : next_[1]};
    const size_t index = std::ranges::min(due);
    if (index >= events_.size()) return {};
    auto event = env::offer_yield() ? events_.at(index) : interruption();
    if (!event) return std::unexpected(to_sql_error(event.error()));
    for (size_t i = 0; i < next_.size(); ++i)
      if (due[i] == index) ++next_[i];
    const bool initially_deferred = event->triggers->all[event->deferred_place].traits.deferred;
    if (due[initially_deferred ? 1 : 0] != index) continue;
    if (auto fired = fire(*event); !fired) return fired;
  }
}

}  // namespace ddb::sql
