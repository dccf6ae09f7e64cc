// Requests of HTTP, cut from a stream in pieces.
#include "net/http.hpp"

#include "fuzz/fuzz.hpp"

using namespace ddb;

namespace {

constexpr size_t body_bytes_max = 40;

/// Up to the first error.
std::vector<net::HttpRequest> requests(BytesView stream, size_t piece) {
  net::HttpReader reader{body_bytes_max};
  std::vector<net::HttpRequest> out;
  for (size_t at = 0; at < stream.size(); at += piece) {
    reader.feed(stream.substr(at, piece));
    for (;;) {
      const auto request = reader.next();
      if (!request) return out;
      if (!*request) break;
      DDB_ASSERT((*request)->path.starts_with('/') && (*request)->body.size() <= body_bytes_max);
      out.push_back(**request);
    }
    DDB_ASSERT(reader.held_bytes() <= net::http_head_bytes_max + body_bytes_max);
  }
  return out;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView stream = fuzz::view(data, size).substr(0, net::http_head_bytes_max);
  DDB_ASSERT(requests(stream, stream.size()) == requests(stream, 1));
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {"GET /metrics?x=1 HTTP/1.1\r\nHost: a\r\n\r\n", "HEAD /readyz HTTP/1.0\n\n",
          "POST /v2/pipeline HTTP/1.1\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n{}GET /v2 HTTP/1.1\r\n\r\n",
          "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
          "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1;x=y\r\nc\r\n0\r\n\r\n"};
}
