#include "sql/session/transaction_name.hpp"

#include <fmt/format.h>

namespace ddb::sql {

void TransactionName::use(std::unique_ptr<NamedKv> named) {
  txn_.commit_through(named.get());
  named_ = std::move(named);
}

SqlResult<Outcome> TransactionName::run_pragma(const ParsedStatement& s) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.assigns && !named_) return Outcome{result_of(s)};
  if (pragma.assigns) {
    if (block_.is_open() || txn_) return refuse("a transaction is named before it begins", Code::refused);
    if (auto checked = check_txn_name(pragma.value); !checked) return std::unexpected(to_sql_error(checked.error()));
    use(nullptr);
  }
  const uint64_t database = catalog_.numbers().database();
  const auto found = named_ ? named_->outcome() : find_outcome(kv_, TxnName{pragma.value, database});
  if (!found) return std::unexpected(to_sql_error(found.error()));
  if (!named_) use(std::make_unique<NamedKv>(kv_, pragma.value, found->read_ts, database));
  const std::string outcome{found->known ? name_of(found->known->outcome) : "open"};
  return Outcome{result_of(s), {{pragma.name, ""}, {"outcome", ""}}, {{Value{named_->name()}, Value{outcome}}}};
}

void TransactionName::explain(SqlError& error) const {
  if (!named_) return;
  const auto found = named_->outcome();
  if (!found || !found->known) return;
  error = to_sql_error(
      {Code::refused,
       fmt::format("transaction {} was {} before: nothing more was done", named_->name(), name_of(found->known->outcome)),
       {},
       {}});
}

}  // namespace ddb::sql
