// The option -U of the programs that work either on a cluster, with all rights, or as a user of a gateway.
#pragma once

#include <optional>
#include <string>

#include "base/result.hpp"
#include "net/address.hpp"

namespace ddb::gateway {

/// `remote`: what -r has given. Errors: usage, if the program would run with other rights than those of the named role.
inline Result<void> check_user_option(const std::optional<std::string>& user, const net::Address& remote) {
  if (user && remote.host.empty())
    return fail(Code::usage, "-U needs -r, because a program that reaches the database itself has all rights",
                "add -r with the address of a gateway, or leave out -U");
  if (user && user->empty()) return fail(Code::usage, "-U names no user", "give the name of a role, or leave out -U");
  return {};
}

}  // namespace ddb::gateway
