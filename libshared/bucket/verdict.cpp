#include "bucket/verdict.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace ddb::bucket {

namespace {

struct Meaning {
  std::string_view error;
  Code code;
  const char* hint;
};

constexpr std::array meanings{
    Meaning{"BadDigest", Code::unavailable, "check the network"},
    Meaning{"IncompleteBody", Code::unavailable, "check the network"},
    Meaning{"RequestTimeout", Code::unavailable, "check the network"},
    Meaning{"XAmzContentSHA256Mismatch", Code::unavailable, "check the network"},
    Meaning{"ConditionalRequestConflict", Code::unavailable, "try again"},
    Meaning{"OperationAborted", Code::unavailable, "try again"},
    Meaning{"ExpiredToken", Code::refused, "renew the credentials"},
    Meaning{"InvalidToken", Code::refused, "renew the credentials"},
    Meaning{"TokenRefreshRequired", Code::refused, "renew the credentials"},
    Meaning{"AuthorizationHeaderMalformed", Code::refused, "check AWS_REGION"},
    Meaning{"RequestTimeTooSkewed", Code::refused, "set this machine's clock"},
    Meaning{"InvalidObjectState", Code::refused, "bring the file back from its archive class"},
    Meaning{"NoSuchBucket", Code::refused, "create the bucket, or check its name"},
    Meaning{"NoSuchKey", Code::not_found, ""},
    Meaning{"NoSuchUpload", Code::not_found, ""},
    Meaning{"PreconditionFailed", Code::exists, ""},
};

Meaning meaning_of_status(long status) {
  if (status / 100 == 3) return {"", Code::refused, "redirects are not followed, so name the bucket's own region or endpoint"};
  if (status == 401 || status == 403) return {"", Code::refused, "check the credentials and their rights, see ddb-buckets(7)"};
  if (status == 412) return {"", Code::exists, ""};
  if (status / 100 == 4 && status != 408 && status != 429) return {"", Code::io, "check the endpoint"};
  return {"", status == 501 ? Code::io : Code::unavailable, "try again later"};
}

std::string printable(std::string text) {
  constexpr size_t quoted_bytes_max = 300;
  text.resize(std::min(text.find_last_not_of(". ") + 1, quoted_bytes_max));
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return text;
}

}  // namespace

Result<void> check_reply(const Request& request, const Reply& reply) {
  if (reply.status / 100 == 2 && reply.xml.name != "Error") {
    if (request.result.empty() || reply.xml.name == request.result) return {};
    return fail(Code::unavailable, "the reply is cut off, or is not that of an S3 server", "check the endpoint");
  }
  const std::string error = reply.xml["Code"];
  std::string text = printable(fmt::format("HTTP {} {}", reply.status, error));
  if (const std::string message = printable(reply.xml["Message"]); !message.empty()) text += " (" + message + ")";
  if (reply.status / 100 == 3 && !reply.region.empty()) text += ", the bucket is in " + printable(reply.region);
  if (request.if_absent && (reply.status == 501 || error == "NotImplemented")) return fail(Code::usage, text);
  // S3 does not let such an upload be completed again.
  if (reply.status == 409 && request.method == "POST" && request.query.contains("uploadId"))
    return fail(Code::conflict, text, "try again");
  const auto* const known = std::ranges::find(meanings, error, &Meaning::error);
  const Meaning meaning = known != meanings.end() ? *known : meaning_of_status(reply.status);
  return fail(meaning.code, text, meaning.hint);
}

}  // namespace ddb::bucket
