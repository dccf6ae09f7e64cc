#include "net/key_choice.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "net/certificate.hpp"

namespace ddb::net {

namespace {

namespace ssl = boost::asio::ssl;

template <auto function>
struct Freed {
  void operator()(auto* what) const { function(what); }
};
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using Text = std::unique_ptr<BIO, Freed<BIO_free>>;
using Check = std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>>;

Text text_of(const Bytes& bytes) { return Text{BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size()))}; }

/// The last error of OpenSSL, which forgets all of them.
std::string said() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  std::string text = reason == nullptr ? "it cannot be read" : reason;
  ERR_clear_error();
  return text;
}

std::unexpected<Error> unfit(const std::string& path, const std::string& why) {
  return fail(Code::bad_data, path + " is not what it should be: " + why, "if it is being copied, wait for its end");
}

/// All of a file, or none: one that is cut off has an end that is no certificate.
Result<std::vector<Certificate>> certificates_in(const Bytes& bytes, const std::string& path) {
  ERR_clear_error();
  const Text text = text_of(bytes);
  std::vector<Certificate> certificates;
  while (Certificate next{PEM_read_bio_X509_AUX(text.get(), nullptr, nullptr, nullptr)}) certificates.push_back(std::move(next));
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  if (!at_end) return unfit(path, said());
  ERR_clear_error();
  if (certificates.empty()) return unfit(path, bytes.empty() ? "it is empty" : "there is no certificate in it");
  return certificates;
}

/// A key with a passphrase would have the terminal asked for it, also in the middle of the night.
int no_passphrase(char*, int, int, void*) { return -1; }

Result<Key> key_in(const Bytes& bytes, const std::string& path) {
  ERR_clear_error();
  Key key{PEM_read_bio_PrivateKey(text_of(bytes).get(), nullptr, no_passphrase, nullptr)};
  if (key) return key;
  if (ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_BAD_PASSWORD_READ) {
    ERR_clear_error();
    return fail(Code::bad_data, path + " has a passphrase", "openssl pkey -in KEY -out NEW takes it off");
  }
  return unfit(path, bytes.empty() ? "it is empty" : said());
}

/// A client that speaks PostgreSQL's protocol from its first byte on names it (ALPN).
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* size, const unsigned char* offered, unsigned offered_size,
                    void*) {
  static constexpr unsigned char known[] = "\x0apostgresql";
  unsigned char* found = nullptr;
  if (SSL_select_next_proto(&found, size, known, sizeof known - 1, offered, offered_size) != OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_NOACK;
  *chosen = found;
  return SSL_TLSEXT_ERR_OK;
}

using Made = Result<std::shared_ptr<ssl::context>>;

Made with_authorities(const KeyFiles& files) {
  if (!files.authority) return std::unexpected(files.authority.error());
  const auto authorities = certificates_in(*files.authority, files.path("ca.crt"));
  if (!authorities) return std::unexpected(authorities.error());
  auto context = std::make_shared<ssl::context>(ssl::context::tls);
  SSL_CTX* const raw = context->native_handle();
  SSL_CTX_set_min_proto_version(raw, TLS1_3_VERSION);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(raw, 0);  // connections last: to resume one would save nothing
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER, nullptr);
  for (const auto& authority : *authorities) X509_STORE_add_cert(SSL_CTX_get_cert_store(raw), authority.get());
  return context;
}

Made with_pair(const KeyFiles& files) {
  auto context = with_authorities(files);
  if (!context) return context;
  const std::string certificate_path = files.path(files.name + ".crt"), key_path = files.path(files.name + ".key");
  if (!files.certificate) return std::unexpected(files.certificate.error());
  if (!files.key) return std::unexpected(files.key.error());
  const auto chain = certificates_in(*files.certificate, certificate_path);
  if (!chain) return std::unexpected(chain.error());
  const auto key = key_in(*files.key, key_path);
  if (!key) return std::unexpected(key.error());
  // One of another kind, as RSA's with an elliptic curve's certificate, OpenSSL takes without a word, and then has no certificate.
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return fail(Code::bad_data, key_path + " is not the key of " + certificate_path, "copy both");
  }
  SSL_CTX* const raw = (*context)->native_handle();
  SSL_CTX_set_alpn_select_cb(raw, choose_protocol, nullptr);
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  if (SSL_CTX_use_certificate(raw, chain->front().get()) != 1) return unfit(certificate_path, said());
  for (size_t i = 1; i < chain->size(); ++i) SSL_CTX_add1_chain_cert(raw, (*chain)[i].get());
  if (SSL_CTX_use_PrivateKey(raw, key->get()) != 1 || SSL_CTX_check_private_key(raw) != 1) return unfit(key_path, said());
  return context;
}

/// Verifies the own certificate at a time, or else regardless of time. The result has the verdict and the chain; null: no certificate.
Check verified(const KeysInUse& keys, std::optional<int64_t> unix_seconds) {
  if (!keys.can_serve()) return nullptr;
  SSL_CTX* const raw = keys.context->native_handle();
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(raw, static_cast<void*>(&chain));
  Check check{X509_STORE_CTX_new()};
  if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(raw), SSL_CTX_get0_certificate(raw), chain) != 1)
    return nullptr;
  if (unix_seconds) X509_STORE_CTX_set_time(check.get(), 0, *unix_seconds);
  else X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  X509_verify_cert(check.get());
  ERR_clear_error();
  return check;
}

/// Null: there are none yet.
Made read_keys(const KeyFiles& files, const KeysInUse& in_use) {
  if (files.trouble) return std::unexpected(*files.trouble);
  if (!files.name.empty()) return with_pair(files);
  const bool half = !files.lonely.empty() && in_use.server;
  if (in_use.can_serve() || half)
    return fail(Code::not_found,
                "there is no key in " + files.directory + (files.lonely.empty() ? "" : ", only " + files.lonely + ".crt"),
                "copy NAME.key there as well");
  const bool none = !files.authority && files.authority.error().code == Code::not_found;
  if (none && in_use.context) return fail(Code::not_found, "the keys in " + files.directory + " are gone");
  if (none || in_use.server) return std::shared_ptr<ssl::context>{};
  return with_authorities(files);
}

}  // namespace

bool KeysInUse::can_serve() const { return certificate() != nullptr; }

const X509* KeysInUse::certificate() const { return context ? SSL_CTX_get0_certificate(context->native_handle()) : nullptr; }

std::string KeysInUse::objection(int64_t unix_seconds) const {
  const Check check = verified(*this, unix_seconds);
  const int verdict = check ? X509_STORE_CTX_get_error(check.get()) : X509_V_OK;
  if (verdict == X509_V_OK) return {};
  const bool is_of_authority = X509_STORE_CTX_get_error_depth(check.get()) > 0;
  return std::string{X509_verify_cert_error_string(verdict)} + (is_of_authority ? " (the authority's)" : "");
}

std::optional<int64_t> KeysInUse::authority_expiry() const {
  const Check check = verified(*this, std::nullopt);
  if (!check) return std::nullopt;
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(check.get());
  std::optional<int64_t> first;
  for (int i = 1; i < sk_X509_num(chain); ++i) first = std::min(first.value_or(INT64_MAX), valid_until(sk_X509_value(chain, i)));
  return first;
}

KeyChoice choose_keys(const KeyFiles& found, const KeysInUse& in_use, int64_t unix_seconds) {
  KeyChoice choice{.next = in_use, .taken = {}, .concern = {}};
  choice.next.required = in_use.required || found.required;
  const std::string so_far = in_use.objection(unix_seconds);
  choice.concern = so_far;
  auto made = read_keys(found, in_use);
  if (!made) {
    choice.taken = std::unexpected(std::move(made.error()));
    return choice;
  }
  KeysInUse next = choice.next;
  next.context = *std::move(made);
  next.certificates = found.certificates();
  const std::string path = found.path(found.name + ".crt");
  const std::string from_now_on = next.objection(unix_seconds);
  if (!from_now_on.empty() && in_use.can_serve() && so_far.empty()) {
    choice.taken = fail(Code::refused, path + " does not count: " + from_now_on, "ddb-keys renew makes a new one");
    return choice;
  }
  choice.next = std::move(next);
  choice.concern = from_now_on.empty() ? std::string{} : path + ": " + from_now_on;
  return choice;
}

}  // namespace ddb::net
