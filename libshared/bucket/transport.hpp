// Sends one signed request to a bucket, by libcurl.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "bucket/payload.hpp"
#include "bucket/settings.hpp"
#include "bucket/xml.hpp"

namespace ddb::bucket {

struct Request {
  std::string method;
  std::string file{};                          // its name after the prefix; empty: the request is about the bucket
  std::map<std::string, std::string> query{};  // not encoded
  Payload* body = nullptr;                     // of PUT and POST
  std::string range{};                         // "FIRST-LAST", inclusive
  bool if_absent = false;                      // the file must not exist
  std::string result{};                        // the root element of a successful reply; empty: it has none
};

struct Reply {
  long status = 0;
  Bytes body{};  // at most 32 MiB
  std::string etag{};
  std::string region{};  // of the bucket, if the server tells it
  Element xml{};         // the body, unless it is a file's content or no XML
};

/// Keeps its connection open. It follows no redirect and uses no proxy. For one thread at a time; calls block.
class Transport {
 public:
  /// The settings must outlive it.
  explicit Transport(const Settings& settings);

  /// Any reply is a success. Errors: unavailable: none came, and the request may have had its effect; refused: the server's
  /// certificate is not accepted.
  Result<Reply> send(const Request& request, const Credentials& credentials);

 private:
  void configure(const Request& request);
  std::string reply_header(const char* name);

  const Settings& settings_;
  std::unique_ptr<void, void (*)(void*)> curl_;
};

}  // namespace ddb::bucket
