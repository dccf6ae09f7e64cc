// What a reply of S3 means.
#pragma once

#include "bucket/transport.hpp"

namespace ddb::bucket {

/// Succeeds if the request has. Otherwise the message is the server's, on one line, and the code is:
///
///   unavailable   throttled, failed or incomplete, also under status 200: repeat it
///   refused       credentials, rights, region or bucket are wrong
///   not_found     the file or upload does not exist
///   exists        Request::if_absent does not hold
///   usage         the server does not implement Request::if_absent
///   io            anything else
Result<void> check_reply(const Request& request, const Reply& reply);

}  // namespace ddb::bucket
