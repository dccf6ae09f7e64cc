#include "txn/revalidator.hpp"

#include <memory>
#include <utility>

#include "base/rule.hpp"
#include "txn/validation.hpp"

namespace ddb::txn {

void Revalidator::validate_reads(Timestamp since, Timestamp at, std::function<void()> passed, std::function<void(Error)> failed) {
  validate(since, at, dependencies_.spans(), std::move(passed), std::move(failed));
}

/// Others' locks are found out about at once: nobody waits for this one, which holds none (K1).
void Revalidator::validate(Timestamp since, Timestamp at, std::vector<env::KeySpan> spans, std::function<void()> passed,
                           std::function<void(Error)> failed) {
  if (!DDB_KEEPS("K2")) return passed();
  txn::validate(calls_, ranges_, {{timeline_.id(), at}, since, at, std::move(spans), dependencies_.steps(), cache_},
                {.passed = std::move(passed),
                 .failed = std::move(failed),
                 .met = [this](const proto::Locked& locked, std::function<void()> again) {
                   recovery_.clear_away(locked, std::move(again));
                 }});
}

/// One part after the other: there may be as many as statements.
void Revalidator::validate_statements(Statements& statements, Timestamp after, Timestamp at, std::function<void()> passed,
                                      std::function<void(Error)> failed) {
  auto part = statements.after(after);
  if (!part) return passed();
  const auto next = [this, &statements, since = part->since, at, passed = std::move(passed), failed] {
    calls_.got_on();
    validate_statements(statements, since, at, passed, failed);
  };
  validate(part->since, at, std::move(part->spans), next, failed);
}

/// One batch at a time is in memory.
void Revalidator::validate_spilled(const WriteSet& writes, size_t batch, Timestamp at, std::function<void()> passed,
                                   std::function<void(Error)> failed) {
  const Spilled& spilled = writes.spilled();
  const size_t end = spilled != nullptr ? spilled->batches.size() : 0;
  while (batch < end && !spilled->batches[batch].since) ++batch;
  if (batch == end) return passed();
  const auto rows = spilled->read(batch);
  if (!rows) return failed(rows.error());
  const auto statements = std::make_shared<Statements>();  // `next` keeps it alive
  statements->add(*rows);
  const auto next = [this, &writes, statements, batch, at, passed = std::move(passed), failed] {
    validate_spilled(writes, batch + 1, at, passed, failed);
  };
  validate_statements(*statements, {}, at, next, failed);
}

}  // namespace ddb::txn
