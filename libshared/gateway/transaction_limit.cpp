#include "gateway/transaction_limit.hpp"

#include "cli/memory_option.hpp"
#include "cli/settings.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

namespace {

Result<size_t> parse_transaction_limit(const std::string& source, const std::optional<std::string>& text) {
  if (!text) return sql::SessionOptions{}.transaction_bytes_max;
  if (*text == "none") return SIZE_MAX;
  if (const size_t bytes = cli::parse_size(*text).value_or(0); bytes > 0) return bytes;
  return fail(Code::usage, source + ": \"" + *text + "\" is not a limit", "write a size such as 20GB, or none");
}

Result<size_t>& limit_of_process() {
  static Result<size_t> limit = parse_transaction_limit("DDB_TRANSACTION_MAX", cli::setting("DDB_TRANSACTION_MAX"));
  return limit;
}

}  // namespace

Result<void> set_transaction_limit(const std::optional<std::string>& option) {
  Result<size_t>& limit = limit_of_process();
  if (option) limit = parse_transaction_limit("--transaction-max", option);
  return limit ? Result<void>{} : std::unexpected(limit.error());
}

const Result<size_t>& transaction_limit() { return limit_of_process(); }

}  // namespace ddb::gateway
