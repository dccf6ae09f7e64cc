// VALID UNTIL as text, and as Role::valid_until.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::sql {

/// Takes what codec::parse_date_time() does, and infinity, -infinity and epoch. Only infinity gives zero, which means no limit.
std::optional<int64_t> parse_password_expiry(std::string_view text);

/// As PostgreSQL shows it in UTC; nullopt: there is no limit.
std::optional<std::string> password_expiry_text(int64_t valid_until);

}  // namespace ddb::sql
