// Where a bucket is and who may use it, from the variables and files that AWS's tools read.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::bucket {

/// What settings are read from. Each function returns the empty text for what does not exist.
struct Environment {
  std::function<std::string(const char* name)> variable;
  std::function<std::string(const std::string& path)> file;
  std::function<std::string(const std::string& command)> output;  // of a shell command, if it succeeds

  static Environment of_process();
};

/// The values of one section of a configuration file. A value that is indented under "s3 =" is called "s3.NAME".
using Section = std::map<std::string, std::string>;
Section parse_section(std::string_view text, std::string_view name);

struct Settings {
  std::string bucket{};
  std::string prefix{};  // of the keys: empty, or with a slash at its end
  std::string url{};     // of the bucket, without a slash at its end
  std::string region{};
  std::string authorities{};     // a file of certificates; empty: the system's
  int attempts_max = 12;         // of one request
  std::string encryption{};      // that the server is asked to apply to new files, such as aws:kms; empty: the bucket's default
  std::string encryption_key{};  // the id of a key in KMS; empty: the default one
};

/// `address`: s3://bucket/prefix. `endpoint`: overrides the environment's, unless it is empty. Errors: usage.
Result<Settings> read_settings(const Environment& environment, std::string_view address, const std::string& endpoint);

struct Credentials {
  std::string id{};
  std::string secret{};
  std::string token{};  // empty unless they are temporary

  bool operator==(const Credentials&) const = default;
};

/// From the variables, or else the profile's keys or its credential_process. No server is asked. Errors: refused.
Result<Credentials> read_credentials(const Environment& environment);

}  // namespace ddb::bucket
