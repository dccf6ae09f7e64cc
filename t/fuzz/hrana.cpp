// The bodies of Hrana's requests.
#include "fuzz/fuzz.hpp"
#include "hrana/base64.hpp"
#include "hrana/request.hpp"

using namespace ddb;

namespace {

/// What a stream relies on.
void check(const hrana::Condition& condition, size_t step) {
  using enum hrana::Condition::Kind;
  if (condition.kind == ok || condition.kind == error) DDB_ASSERT(condition.step < step);
  if (condition.kind == negation) DDB_ASSERT(condition.operands.size() == 1);
  for (const hrana::Condition& operand : condition.operands) check(operand, step);
}

void check(const hrana::Batch& batch) {
  for (size_t step = 0; step < batch.size(); ++step) check(batch[step].condition, step);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using enum hrana::Request::Kind;
  const BytesView json = fuzz::view(data, size);
  for (const auto endpoint : {hrana::Endpoint::pipeline, hrana::Endpoint::cursor}) {
    const auto body = hrana::decode_body(json, endpoint);
    if (!body) continue;
    check(body->batch);
    for (const hrana::Request& request : body->requests) {
      check(request.batch);
      if (request.kind == store_sql) DDB_ASSERT(request.statement.sql.text);
      if (request.kind == store_sql || request.kind == close_sql) DDB_ASSERT(request.statement.sql.id);
    }
  }
  std::string encoded;
  hrana::append_base64(encoded, json);
  DDB_ASSERT(hrana::from_base64(encoded) == json);
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  const Bytes batch = R"("batch":{"steps":[{"stmt":{"sql":"BEGIN"}},{"stmt":{"sql_id":1},"condition":{"type":"and","conds":[)"
                      R"({"type":"ok","step":0},{"type":"not","cond":{"type":"is_autocommit"}}]}}]})";
  const Bytes values = R"([{"type":"integer","value":"7"},{"type":"float","value":1.5e3},{"type":"blob","base64":"AP8="}])";
  return {R"({"baton":null,"requests":[{"type":"execute","stmt":{"sql":"SELECT ?","want_rows":false,"args":)" + values + "}}]}",
          R"({"requests":[{"type":"execute","stmt":{"sql":"SELECT :a","named_args":[{"name":"a","value":{"type":"null"}}]}}]})",
          R"({"requests":[{"type":"store_sql","sql_id":1,"sql":"\u00e9"},{"type":"close_sql","sql_id":1}]})",
          R"({"baton":"0-ab",)" + batch + "}", R"({"requests":[{"type":"batch",)" + batch + "}]}"};
}
