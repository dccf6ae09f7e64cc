// Settings, from an environment that is a table: nothing is read or sent.
#include "bucket/settings.hpp"

#include <doctest/doctest.h>

#include "bucket/upload.hpp"

using namespace ddb;
using namespace ddb::bucket;

namespace {

/// Variables and files, by name.
Environment environment_of(Section all) {
  const auto find = [all](const std::string& name) mutable { return all[name]; };
  return {find, find, find};
}

std::string url_with(const Section& all, std::string_view address = "s3://shop/a") {
  const auto settings = read_settings(environment_of(all), address, "");
  return settings ? settings->url : "refused";
}

}  // namespace

TEST_CASE("the endpoint is the most specific one, and Amazon's only for a named region") {
  Section all;
  CHECK(url_with(all) == "refused");
  all["/.aws/config"] = "[profile other]\nregion = x\n[default]\r\nRegion = eu-west-1\r\n# region = y\n";
  CHECK(url_with(all) == "https://shop.s3.eu-west-1.amazonaws.com");
  CHECK(url_with(all, "s3://my.shop") == "https://s3.eu-west-1.amazonaws.com/my.shop");
  all["/.aws/config"] += "endpoint_url = http://127.0.0.1:1/\n";
  CHECK(url_with(all) == "http://127.0.0.1:1/shop");
  all["/.aws/config"] +=
      "s3 =\n  addressing_style = virtual\nservices = own\n[services own]\ns3 =\n endpoint_url = http://localhost:2\n";
  CHECK(url_with(all) == "http://shop.localhost:2");
  all["AWS_ENDPOINT_URL"] = "http://localhost:3";
  CHECK(url_with(all) == "http://shop.localhost:3");
  all["AWS_PROFILE"] = "misspelt";
  CHECK(url_with(all) == "refused");
}

TEST_CASE("malformed addresses and endpoints are refused") {
  for (const char* address : {"s3://", "s3:///a", "s3://a?b", "s3://a/../b", "s3://a//b", "s3://.."})
    CHECK(url_with({{"AWS_ENDPOINT_URL", "http://localhost"}}, address) == "refused");
  for (const char* endpoint : {"localhost", "ftp://localhost", "http://", "http://me@localhost", "http://localhost?a"})
    CHECK(url_with({{"AWS_ENDPOINT_URL", endpoint}}) == "refused");
}

TEST_CASE("credentials come from variables, then files, then a command") {
  Section all;
  const auto found = [&] { return read_credentials(environment_of(all)).value_or(Credentials{}); };
  CHECK(found() == Credentials{});
  all["/.aws/config"] = "[default]\ncredential_process = issue";
  all["issue"] = R"({"Version": 1, "AccessKeyId": "a", "SecretAccessKey": "b", "SessionToken": null})";
  CHECK(found() == Credentials{"a", "b"});
  all["/.aws/credentials"] = "[default]\naws_access_key_id=c\naws_secret_access_key = d\naws_session_token = e==\n";
  CHECK(found() == Credentials{"c", "d", "e=="});
  all.insert({{"AWS_ACCESS_KEY_ID", "f"}, {"AWS_SECRET_ACCESS_KEY", "g"}});
  CHECK(found() == Credentials{"f", "g"});
  all["AWS_SESSION_TOKEN"] = "two\r\nlines";
  CHECK(found() == Credentials{});
}

TEST_CASE("equal parts stay within the limits of S3") {
  for (uint64_t bytes = 1; bytes < (uint64_t{2} << 40); bytes *= 3) CHECK(fitting_part_bytes(bytes) * 1000 >= bytes * 19 / 10);
  CHECK(fitting_part_bytes(0) >= (5U << 20));
  CHECK(fitting_part_bytes(UINT64_MAX) <= (5ULL << 30));
}
