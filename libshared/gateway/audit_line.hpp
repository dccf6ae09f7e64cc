// The part of a line of the audit log that gateways and programs share (SE12). Clients choose the names, so each is quoted.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::gateway {

/// With the arguments of sql::SessionOptions::audit. The database comes last, because scripts rely on the order of the other fields.
inline std::string audited_statement(std::string_view database, std::string_view tag, std::string_view object,
                                     const Error* error) {
  return "kind=" + sql::quote_name(tag) + " object=" + sql::quote_name(object) +
         " outcome=" + (error == nullptr ? "ok" : ddb::name_of(error->code)) + " database=" + sql::quote_name(database);
}

}  // namespace ddb::gateway
