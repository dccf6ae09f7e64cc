// Requests to the port of the metrics.
#include "net/http.hpp"

#include "fuzz/fuzz.hpp"

using namespace ddb;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes = fuzz::view(data, size);
  const auto request = net::parse_http_request(bytes);
  if (!request) return 0;
  if (!*request) DDB_ASSERT(size < net::http_head_bytes_max);
  else DDB_ASSERT((*request)->path.starts_with('/') && net::parse_http_request(Bytes{bytes} + "more") == request);
  return 0;
}

std::vector<Bytes> fuzz::seeds() { return {"GET /metrics?x=1 HTTP/1.1\r\nHost: a\r\n\r\n", "HEAD /readyz HTTP/1.0\n\n"}; }
