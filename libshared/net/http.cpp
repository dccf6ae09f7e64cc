// The only file that includes Boost.Beast, which compiles slowly.
#include "net/http.hpp"

#include <algorithm>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <charconv>

namespace ddb::net {

namespace {

namespace http = boost::beast::http;

std::string copy_of(boost::beast::string_view text) { return {text.data(), text.size()}; }

/// The size of the head with its empty line; nullopt: it is incomplete.
std::optional<size_t> head_size(std::string_view bytes) {
  const size_t end = std::min(bytes.find("\n\r\n"), bytes.find("\n\n"));
  if (end == std::string_view::npos) return std::nullopt;
  return bytes.find('\n', end + 1) + 1;
}

/// Scripts end lines with a bare LF, which RFC 9112 §2.2 tolerates and Beast does not.
std::string with_crlf(std::string_view head) {
  std::string out;
  for (const char c : head) {
    if (c == '\n' && !out.ends_with('\r')) out += '\r';
    out += c;
  }
  return out;
}

HttpRequest request_of(http::request<http::string_body> message) {
  const auto target = message.target();
  HttpRequest request{.method = copy_of(message.method_string()), .path = copy_of(target.substr(0, target.find('?')))};
  for (const auto& field : message) {
    std::string name = copy_of(field.name_string());
    std::ranges::transform(name, name.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
    request.fields.emplace_back(std::move(name), copy_of(field.value()));
  }
  request.keep_alive = message.version() == 11 && message.keep_alive();
  request.body = std::move(message.body());
  return request;
}

}  // namespace

std::optional<std::string_view> HttpRequest::field(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &HttpFields::value_type::first);
  if (found == fields.end()) return std::nullopt;
  return found->second;
}

struct HttpReader::Impl {
  Result<void> read_head();
  Result<void> read_body();
  std::unexpected<Error> refusal(const boost::system::error_code& error) const;

  size_t body_bytes_max;
  std::string input{};
  std::optional<http::request_parser<http::string_body>> parser{};  // from a request's head to its end
};

std::unexpected<Error> HttpReader::Impl::refusal(const boost::system::error_code& error) const {
  if (error == http::error::body_limit)
    return fail(Code::too_long, "the body of the request is longer than " + std::to_string(body_bytes_max) + " bytes");
  return fail(Code::bad_data, "the request is not valid HTTP/1.1: " + error.message());
}

Result<void> HttpReader::Impl::read_head() {
  input.erase(0, input.find_first_not_of("\r\n"));
  // Clients of other protocols, such as psql, never send an empty line: they should not have to wait for a timeout.
  if (!input.empty() && (input.front() < 'A' || input.front() > 'Z')) return fail(Code::bad_data, "this port serves HTTP");
  const auto size = head_size(std::string_view{input}.substr(0, http_head_bytes_max));
  if (!size && input.size() >= http_head_bytes_max) return fail(Code::too_long, "the head of the request is too long");
  if (!size) return {};
  const std::string head = with_crlf(std::string_view{input}.substr(0, *size));
  input.erase(0, *size);
  parser.emplace();
  parser->header_limit(2 * http_head_bytes_max);
  parser->body_limit(body_bytes_max);
  boost::system::error_code error;
  parser->put(boost::asio::buffer(head), error);
  if (error) return refusal(error);
  if (!parser->get().target().starts_with('/')) return refusal(http::error::bad_target);
  // A proxy may disagree about where such a body ends (RFC 9112 §6.3).
  if (parser->get().count(http::field::transfer_encoding) > 0 && !parser->chunked())
    return refusal(http::error::bad_transfer_encoding);
  return {};
}

Result<void> HttpReader::Impl::read_body() {
  // Beast fails an assertion if the shortest chunked body arrives in parts.
  constexpr std::string_view no_chunks = "0\r\n\r\n";
  if (parser->chunked() && parser->get().body().empty() && input.starts_with('0') && input.size() < no_chunks.size()) return {};
  boost::system::error_code error;
  size_t used = 0;
  while (!error && !parser->is_done() && used < input.size())
    used += parser->put(boost::asio::buffer(input.data() + used, input.size() - used), error);
  input.erase(0, used);
  if (error && error != http::error::need_more) return refusal(error);
  if (error && input.size() >= http_head_bytes_max) return refusal(http::error::bad_chunk);
  return {};
}

HttpReader::HttpReader(size_t body_bytes_max) : impl_{new Impl{.body_bytes_max = body_bytes_max}} {}
HttpReader::~HttpReader() = default;

void HttpReader::feed(std::string_view bytes) { impl_->input += bytes; }

Result<std::optional<HttpRequest>> HttpReader::next() {
  auto& parser = impl_->parser;
  if (auto read = parser ? Result<void>{} : impl_->read_head(); !read) return std::unexpected(read.error());
  if (!parser) return std::nullopt;
  if (auto read = impl_->read_body(); !read) return std::unexpected(read.error());
  if (!parser->is_done()) return std::nullopt;
  HttpRequest request = request_of(parser->release());
  parser.reset();
  return request;
}

bool HttpReader::is_in_body() const { return impl_->parser.has_value(); }

bool HttpReader::expects_continue() const {
  return impl_->parser && boost::beast::iequals(impl_->parser->get()[http::field::expect], "100-continue");
}

size_t HttpReader::held_bytes() const { return impl_->input.size() + (impl_->parser ? impl_->parser->get().body().size() : 0); }

std::string_view http_reason(int status) {
  const auto reason = http::obsolete_reason(static_cast<http::status>(status));
  return {reason.data(), reason.size()};
}

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    uint8_t byte = 0;
    const char* const digits = text.data() + at + 1;
    const bool is_escape =
        text[at] == '%' && at + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    out += is_escape ? static_cast<char>(byte) : text[at];
    if (is_escape) at += 2;
  }
  return out;
}

}  // namespace ddb::net
