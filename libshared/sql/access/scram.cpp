#include "sql/access/scram.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <charconv>
#include <utility>

#include "codec/base64.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view scram_mechanism = "SCRAM-SHA-256";
constexpr std::string_view channel = "p=tls-server-end-point,,";
constexpr int iterations_max = 10'000'000;  // that a server may ask a client to compute

const unsigned char* raw(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
unsigned char* raw(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

Bytes hmac(BytesView key, BytesView text) {
  Bytes out(SHA256_DIGEST_LENGTH, '\0');
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), raw(text), text.size(), raw(out), &size);
  return out;
}

Bytes hash(BytesView text) {
  Bytes out(SHA256_DIGEST_LENGTH, '\0');
  SHA256(raw(text), text.size(), raw(out));
  return out;
}

Bytes exclusive_or(Bytes a, BytesView b) {
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

/// Unlike libsodium, OpenSSL accepts surrounding white space and an inner '=', which stored verifiers may have.
std::optional<Bytes> from_base64(std::string_view text) {
  if (text.size() % 4 != 0 || text.size() > 4096) return std::nullopt;
  Bytes bytes(text.size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(raw(bytes), reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size())) < 0)
    return std::nullopt;
  for (size_t i = 0; i < 2 && text.size() > i && text[text.size() - 1 - i] == '='; ++i) bytes.pop_back();
  return bytes;
}

Bytes salted(std::string_view password, BytesView salt, int iterations) {
  Bytes out(SHA256_DIGEST_LENGTH, '\0');
  PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), raw(salt), static_cast<int>(salt.size()), iterations,
                    EVP_sha256(), static_cast<int>(out.size()), raw(out));
  return out;
}

/// Takes "X=value," off the front; nullopt: another attribute stands there.
std::optional<std::string_view> attribute(std::string_view& message, char name) {
  if (message.size() < 2 || message[0] != name || message[1] != '=') return std::nullopt;
  const size_t end = std::min(message.find(','), message.size());
  const std::string_view value = message.substr(2, end - 2);
  message.remove_prefix(std::min(end + 1, message.size()));
  return value;
}

std::unexpected<Error> malformed() { return fail(Code::bad_data, "malformed SCRAM message"); }

bool same(BytesView a, BytesView b) { return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0; }

}  // namespace

Verifier verifier_of(std::string_view password, BytesView salt, int iterations) {
  const Bytes key = salted(password, salt, iterations);
  return {.iterations = iterations,
          .salt = Bytes{salt},
          .stored_key = hash(hmac(key, "Client Key")),
          .server_key = hmac(key, "Server Key")};
}

std::string to_text(const Verifier& verifier) {
  std::string text{scram_mechanism};
  text.append("$").append(std::to_string(verifier.iterations)).append(":").append(codec::to_base64(verifier.salt));
  text.append("$").append(codec::to_base64(verifier.stored_key)).append(":").append(codec::to_base64(verifier.server_key));
  return text;
}

std::optional<Verifier> parse_verifier(std::string_view text) {
  if (!text.starts_with(scram_mechanism) || text.size() <= scram_mechanism.size() || text[scram_mechanism.size()] != '$')
    return std::nullopt;
  text.remove_prefix(scram_mechanism.size() + 1);
  Verifier verifier;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), verifier.iterations);
  if (error != std::errc{} || verifier.iterations < 1) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  const size_t dollar = text.find('$'), colon = text.rfind(':');
  if (!text.starts_with(':') || dollar == text.npos || colon == text.npos || colon < dollar) return std::nullopt;
  const auto salt = from_base64(text.substr(1, dollar - 1)), stored = from_base64(text.substr(dollar + 1, colon - dollar - 1)),
             server = from_base64(text.substr(colon + 1));
  if (!salt || !stored || !server || stored->size() != SHA256_DIGEST_LENGTH || server->size() != SHA256_DIGEST_LENGTH)
    return std::nullopt;
  verifier.salt = *salt;
  verifier.stored_key = *stored;
  verifier.server_key = *server;
  return verifier;
}

Verifier mock_verifier(BytesView secret, std::string_view role) {
  const Bytes drawn = hmac(secret, role);
  return {.iterations = scram_iterations,
          .salt = drawn.substr(0, 16),
          .stored_key = hmac(secret, drawn),
          .server_key = hmac(drawn, secret)};
}

Result<std::string> ScramServer::first(std::string_view message, bool binds) {
  // n,, y,, or p=tls-server-end-point,, then n=name,r=nonce
  const size_t comma = message.find(',');
  const size_t header = comma == message.npos ? comma : message.find(',', comma + 1);
  if (header == message.npos) return malformed();
  header_ = message.substr(0, header + 1);
  if (binds != (header_ == channel)) return malformed();
  // Somebody in between may have left out of our list what binds.
  if (header_.starts_with('y') && !binding_.empty())
    return fail(Code::refused, "the client thinks that channel binding is not offered, and it is");
  const std::string_view bare = message.substr(header + 1);
  std::string_view rest = bare;
  if (!attribute(rest, 'n')) return malformed();
  const auto nonce = attribute(rest, 'r');
  if (!nonce || nonce->empty()) return malformed();
  nonce_ = std::string{*nonce} + nonce_;
  std::string answer = "r=" + nonce_ + ",s=" + codec::to_base64(verifier_.salt) + ",i=" + std::to_string(verifier_.iterations);
  so_far_ = std::string{bare} + "," + answer;
  return answer;
}

Result<std::string> ScramServer::last(std::string_view message) {
  std::string_view rest = message;
  const auto bound = attribute(rest, 'c');
  const auto nonce = attribute(rest, 'r');
  const size_t proof_at = message.rfind(",p=");
  const auto proof = proof_at == message.npos ? std::nullopt : from_base64(message.substr(proof_at + 3));
  if (!bound || !nonce || !proof || proof->size() != SHA256_DIGEST_LENGTH) return malformed();
  const Bytes expected = header_ == channel ? header_ + binding_ : header_;
  if (*nonce != nonce_ || from_base64(*bound) != expected)
    return fail(Code::refused, "the log-in was not made for this connection");
  const std::string about = so_far_ + "," + std::string{message.substr(0, proof_at)};
  const Bytes key = exclusive_or(*proof, hmac(verifier_.stored_key, about));
  if (!same(hash(key), verifier_.stored_key)) return fail(Code::refused, "the password is not right");
  return "v=" + codec::to_base64(hmac(verifier_.server_key, about));
}

std::string ScramClient::first() {
  bare_ = "n=,r=" + nonce_;  // the name was said before
  return (binds() ? std::string{channel} : "n,,") + bare_;
}

Result<std::string> ScramClient::last(std::string_view answer) {
  std::string_view rest = answer;
  const auto nonce = attribute(rest, 'r'), salt = attribute(rest, 's'), count = attribute(rest, 'i');
  int iterations = 0;
  if (!nonce || !salt || !count || !nonce->starts_with(nonce_)) return malformed();
  std::from_chars(count->data(), count->data() + count->size(), iterations);
  const auto salt_bytes = from_base64(*salt);
  if (!salt_bytes || iterations < 1 || iterations > iterations_max) return malformed();
  const Bytes key = salted(password_, *salt_bytes, iterations), client_key = hmac(key, "Client Key");
  const Bytes header = binds() ? std::string{channel} + binding_ : "n,,";
  const std::string without_proof = "c=" + codec::to_base64(header) + ",r=" + std::string{*nonce};
  const std::string about = bare_ + "," + std::string{answer} + "," + without_proof;
  signature_ = hmac(hmac(key, "Server Key"), about);
  return without_proof + ",p=" + codec::to_base64(exclusive_or(client_key, hmac(hash(client_key), about)));
}

Result<void> ScramClient::check(std::string_view answer) const {
  std::string_view rest = answer;
  const auto signature = attribute(rest, 'v');
  const auto bytes = signature ? from_base64(*signature) : std::nullopt;
  if (!bytes) return malformed();
  return same(*bytes, signature_) ? Result<void>{}
                                  : fail(Code::refused, "the server does not know the password: it is another one");
}

}  // namespace ddb::sql
