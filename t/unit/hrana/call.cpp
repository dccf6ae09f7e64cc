#include "hrana/call.hpp"

#include <doctest/doctest.h>

#include <cmath>

using namespace ddb;

namespace {

Result<sql::Value> argument(const std::string& json) {
  const auto body =
      hrana::decode_body(R"({"requests":[{"stmt":{"args":[)" + json + R"(]},"type":"execute"}]})", hrana::Endpoint::pipeline);
  if (!body) return std::unexpected(body.error());
  return body->requests.at(0).statement.arguments.at(0).value;
}

std::expected<hrana::Call, net::HttpResponse> post(const std::string& path, net::HttpFields fields = {}) {
  return hrana::read_call({"POST", path, std::move(fields), R"({"requests":[],"batch":{"steps":[]}})"}, true);
}

int status_of(const std::expected<hrana::Call, net::HttpResponse>& call) { return call ? 0 : call.error().status; }

}  // namespace

TEST_CASE("values are decoded exactly, or refused") {
  CHECK(argument(R"({"value":"-9223372036854775808","type":"integer"})") == sql::Value{INT64_MIN});
  CHECK(argument(R"({"type":"integer","value":9007199254740993,"later":[{}]})") == sql::Value{int64_t{9007199254740993}});
  CHECK(argument(R"({"type":"float","value":1})") == sql::Value{1.0});
  CHECK(argument(R"({"type":"float","value":9e999})") == sql::Value{double{INFINITY}});
  CHECK(argument(R"({"type":"text","value":"\u0000\ud83d\ude00"})") == sql::Value{std::string{"\0\xf0\x9f\x98\x80", 5}});
  for (const std::string text : {"/wA=", "/wA"})
    CHECK(argument(R"({"type":"blob","base64":")" + text + "\"}") == sql::Value{codec::Blob{{"\xff\0", 2}}});
  for (const char* bad : {R"({"type":"integer","value":"9223372036854775808"})", R"({"type":"integer","value":1.5})",
                          R"({"type":"text","value":1})", R"({"type":"float","value":"1"})", R"({"type":"float","value":null})",
                          R"({"type":"float","value":true})", R"({"type":"blob","base64":"a b"})", R"({"type":"blob"})",
                          R"({"type":"date"})", R"({"value":"1"})", "1"})
    CHECK_MESSAGE(!argument(bad), bad);
}

TEST_CASE("a bad body is refused with its reason") {
  const auto reason = [](const std::string& json) { return hrana::decode_body(json, hrana::Endpoint::cursor).error().message; };
  const auto with = [](const std::string& condition) { return R"({"batch":{"steps":[{"stmt":{},"condition":)" + condition; };
  CHECK(reason("{}") == R"("batch" is missing, at byte 2)");
  CHECK(reason(R"({"batch":{"steps":[]}} x)").starts_with("malformed JSON"));
  CHECK(reason(with(R"({"type":"ok","step":0})")).contains("an earlier step"));
  CHECK(reason(with(R"({"type":"not"})")).starts_with(R"("cond" is missing)"));
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += R"({"type":"not","cond":)";
  CHECK(reason(with(deep)).starts_with("malformed JSON"));
}

TEST_CASE("HR4: a request from a web page is refused") {
  for (const char* host : {"localhost", "LocalHost:80", "127.0.0.1:7181", "[::1]", "[::1]:7181"})
    CHECK_MESSAGE(post("/v2/pipeline", {{"host", host}}).has_value(), host);
  for (const char* host : {"site.example", "site.example:7181", "127.0.0.1.site.example", "localhost.site.example:1", ""})
    CHECK_MESSAGE(status_of(post("/v2/pipeline", {{"host", host}})) == 403, host);
  for (const char* origin : {"https://site.example", "null", "http://localhost:3000"})
    CHECK(status_of(post("/v2/pipeline", {{"host", "localhost"}, {"origin", origin}})) == 403);
}

TEST_CASE("the path names the database, and Authorization the role") {
  CHECK(post("/my%20app/v3/cursor").value().database == "my app");
  CHECK(status_of(post("/v2/cursor")) == 404);
  CHECK(status_of(post("/v3")) == 405);
  for (const char* field : {"Basic YWRhOmE6Yg==", "bearer  ada:a:b"}) {
    const auto call = post("/v3/pipeline", {{"authorization", field}}).value();
    CHECK((call.role == "ada" && call.password == "a:b"));
  }
  CHECK(post("/v3/pipeline", {{"authorization", "Bearer secret"}}).value().role.empty());
  CHECK(status_of(post("/v3/pipeline", {{"authorization", "Digest x"}})) == 401);
  CHECK(status_of(post("/v3/pipeline", {{"statement-timeout", "2s"}})) == 400);
}
