// AWS Signature Version 4 for S3. libcurl has it too, but 8.14 signs an encoded "+" wrongly, which upload ids and list tokens contain.
#pragma once

#include <ctime>
#include <map>
#include <string>
#include <string_view>

#include "bucket/settings.hpp"

namespace ddb::bucket {

/// Values by names in lower case.
using Headers = std::map<std::string, std::string>;

/// Adds host, date and authorization to `headers`, which must have x-amz-content-sha256, and signs them all. `url` has a scheme
/// and the canonical form: its parameters are sorted and encoded, each with "=".
void sign(Headers& headers, std::string_view method, std::string_view url, std::string_view region,
          const Credentials& credentials, std::time_t now);

}  // namespace ddb::bucket
