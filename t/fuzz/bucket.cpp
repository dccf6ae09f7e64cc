// Replies of a bucket's server, AWS's configuration files, and the output of a credential_process. Nothing is sent or run.
#include "bucket/verdict.hpp"
#include "fuzz/fuzz.hpp"

using namespace ddb;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Bytes bytes{fuzz::view(data, size)};
  bucket::Reply reply{.region = bytes, .xml = bucket::parse_xml(bytes).value_or(bucket::Element{})};
  for (const long status : {200, 301, 400, 503}) {
    reply.status = status;
    const auto verdict = bucket::check_reply({.method = "GET", .result = "ListBucketResult"}, reply);
    DDB_ASSERT(verdict ? status == 200 && reply.xml.name == "ListBucketResult" : !verdict.error().message.contains('\n'));
  }
  const bucket::Environment environment{[](const char*) { return ""; },
                                        [&](const std::string&) { return "[default]\ncredential_process = x\n" + bytes; },
                                        [&](const std::string&) { return bytes; }};
  if (const auto settings = bucket::read_settings(environment, "s3://shop", ""))
    DDB_ASSERT(settings->url.starts_with("http") && settings->url.find_first_of("@?# \n") == Bytes::npos);
  if (const auto credentials = bucket::read_credentials(environment)) DDB_ASSERT(!credentials->token.contains('\n'));
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {R"(<?xml version="1.0"?><ListBucketResult><Contents><Key>a&amp;b</Key><Size>7</Size></Contents></ListBucketResult>)",
          "<Error><Code>SlowDown</Code><Message>Two\nlines.</Message></Error>",
          R"(<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>)",
          "<a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a/>",
          "max_attempts = 3\nservices = s\n[services s]\ns3 =\n  endpoint_url = http://localhost:1/\n",
          R"({"Version": 1, "AccessKeyId": "a", "SecretAccessKey": "b", "SessionToken": "c"})"};
}
