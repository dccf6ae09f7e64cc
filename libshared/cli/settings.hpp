// Finds default settings, such as the cluster's address, in the environment and in configuration files.
#pragma once

#include <optional>
#include <string>

namespace ddb::cli {

/// The environment's variable `name`, as DDB_ORACLE; else its line NAME=VALUE in ~/.ddbrc, or else in /etc/ddb/client. Both may be read
/// by a shell as well: quotes around a value go, and so does "export". nullopt: nobody says, or nothing.
std::optional<std::string> setting(const std::string& name);

}  // namespace ddb::cli
