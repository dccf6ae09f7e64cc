#include "sql/execute/plan_memory.hpp"

#include <atomic>

namespace ddb::sql {

namespace {

// For tables of ten columns. The pages of a stage count as MemoryUse::sqlite.
constexpr size_t kept_table_bytes = 6 << 10;
constexpr size_t kept_view_bytes = 3 << 10;
constexpr size_t kept_stage_bytes = 12 << 10;
constexpr size_t kept_plan_bytes = 12 << 10;

constexpr size_t kept_tables_bytes_max = 8 << 20;  // with their stages; the caches of plans have bounds of their own
constexpr size_t kept_bytes_min = 256 << 10;       // a few statements stay prepared, however short memory is

std::atomic<size_t> charged_sessions = 0;

}  // namespace

PlanMemory::PlanMemory() { ++charged_sessions; }
PlanMemory::~PlanMemory() { --charged_sessions; }

bool PlanMemory::charge(const Counts& counts) {
  const size_t of_tables = counts.tables * kept_table_bytes + counts.stages * kept_stage_bytes;
  const size_t discardable = of_tables + counts.plans * kept_plan_bytes;  // the next statement may need all views again
  reserved_.resize(discardable + counts.views * kept_view_bytes);
  if (discardable <= kept_bytes_min) return true;
  const MemoryBudget& budget = MemoryBudget::of_process();
  const size_t for_all = budget.capacity() / 4;
  return of_tables <= kept_tables_bytes_max &&
         (budget.used(MemoryUse::plan) <= for_all || discardable <= for_all / charged_sessions);
}

}  // namespace ddb::sql
