// Backups in a bucket of S3, or of a server that speaks its protocol. See ddb-buckets(7).
#pragma once

#include <memory>
#include <string>

#include "backup/storage.hpp"

namespace ddb::bucket {

/// Reads the settings of the process, and sends nothing. `address`: s3://bucket/prefix. `endpoint` empty: that of the settings.
/// `part_bytes` zero: the parts of an upload have a size that fits its file. Errors: usage.
Result<std::shared_ptr<backup::Storage>> open_storage(const std::string& address, const std::string& endpoint,
                                                      uint64_t part_bytes);

}  // namespace ddb::bucket
