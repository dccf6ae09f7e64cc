#include "sql/execute/stored_pragmas.hpp"

#include <utility>

#include "sql/numbering/database_numbers.hpp"

namespace ddb::sql {

Result<int64_t> StoredPragmas::get(std::string_view name, bool locks) {
  DatabaseNumbers numbers = catalog_.numbers();
  const auto value =
      numbers.get(name, txn_->reader(), locks && !txn_->only_reads(), txn_.is_one_statement() && txn_->is_untouched());
  if (!value) return std::unexpected(value.error());
  if (!value->is_copied && !settings_.is_read_only()) (void)numbers.publish(name);
  return value->number;
}

SqlResult<Outcome> StoredPragmas::run(const ParsedStatement& s, bool locks) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.assigns) {
    const auto value = get(pragma.name, locks);
    if (!value) return std::unexpected(to_sql_error(value.error()));
    return Outcome{{s.head.kind, s.head.tag, 1}, {{pragma.name, ""}}, {{Value{*value}}}};
  }
  if (txn_->only_reads()) return std::unexpected(only_reads());
  if (settings_.is_read_only()) return std::unexpected(read_only_session());
  const long value = std::strtol(pragma.value.c_str(), nullptr, 0);
  const int64_t kept = value == static_cast<int32_t>(value) ? value : 0;  // a file's header has 32 bits for it
  if (auto set = catalog_.numbers().set(pragma.name, kept, txn_->reader(), txn_->buffer()); !set)
    return errors_.of_store(set.error());
  changed_.insert(pragma.name);
  return Outcome{result_of(s)};
}

void StoredPragmas::end_transaction(bool committed) {
  if (changed_.empty()) return;
  for (const std::string& name : std::exchange(changed_, {}))
    if (committed) (void)catalog_.numbers().publish(name);  // or its next reader does it
}

}  // namespace ddb::sql
