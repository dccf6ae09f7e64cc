// How much one transaction may write through the gateways of this process.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/result.hpp"

namespace ddb::gateway {

/// Takes the option --transaction-max, if it was given, and checks the limit. Call it before any session opens. Errors: usage.
Result<void> set_transaction_limit(const std::optional<std::string>& option);

/// Bytes, by that option, else the setting DDB_TRANSACTION_MAX, else the default of sql::SessionOptions. Thread-safe. Errors: usage.
const Result<size_t>& transaction_limit();

}  // namespace ddb::gateway
