#include "net/keys.hpp"

#include <openssl/x509.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "net/connection.hpp"

namespace ddb::net {

namespace {

namespace ssl = boost::asio::ssl;

constexpr int looks_max = 4;  // at files that are being renewed: certificate and key are replaced one after the other
constexpr auto look_again = std::chrono::milliseconds{50};
constexpr Duration refresh_interval = std::chrono::seconds{1};

int64_t unix_seconds() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

std::string entry_of(X509* certificate, int kind) {
  X509_NAME* const subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, kind, -1);
  if (at < 0) return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  std::string entry{reinterpret_cast<char*>(text), static_cast<size_t>(std::max(size, 0))};
  OPENSSL_free(text);
  return entry;
}

std::shared_ptr<Keys>& of_process() {
  static std::shared_ptr<Keys> keys;
  return keys;
}

}  // namespace

Result<std::shared_ptr<Keys>> Keys::open(const std::string& place) {
  std::shared_ptr<Keys> keys{new Keys{place}};
  auto loaded = keys->reload();
  for (int looks = 1; !loaded && loaded.error().code == Code::bad_data && looks < looks_max; ++looks) {
    std::this_thread::sleep_for(look_again);
    loaded = keys->reload();
  }
  if (!loaded) return std::unexpected(loaded.error());
  keys->refreshed_ = Loop::now();
  return keys;
}

Result<void> Keys::serve() {
  if (std::exchange(in_use_.server, true) || can_serve()) return {};
  auto loaded = reload();
  if (!loaded) in_use_.server = false;
  return loaded;
}

Result<void> Keys::reload() {
  KeyChoice choice = choose_keys(look_for_keys(place_), current(), unix_seconds());
  const std::lock_guard lock{mutex_};
  in_use_ = std::move(choice.next);
  concern_ = std::move(choice.concern);
  return choice.taken;
}

void Keys::refresh(Instant now) {
  Instant last = refreshed_;
  if (now - last < refresh_interval || !refreshed_.compare_exchange_strong(last, now)) return;
  const KeysInUse keys = current();
  if (keys.server) return;
  const KeyFiles files = look_for_keys(place_);
  // SE4: the first keys wait until TLS is required, because some servers may not have theirs yet.
  if (keys.context ? files.certificates() != keys.certificates : files.required) (void)reload();
}

KeysInUse Keys::current() const {
  const std::lock_guard lock{mutex_};
  return in_use_;
}

std::string Keys::concern() const {
  const std::lock_guard lock{mutex_};
  return concern_;
}

/// SE1, SE4.
bool Keys::may_go_without(bool on_this_machine) const {
  if (on_this_machine) return current().server || missing();
  return plain_allowed() || (missing() && !current().required);
}

std::shared_ptr<Keys> Keys::unverified() {
  std::shared_ptr<Keys> keys{new Keys{{}}};
  keys->in_use_ = {.context = std::make_shared<ssl::context>(ssl::context::tls), .required = false, .server = true};
  SSL_CTX_set_min_proto_version(keys->context()->native_handle(), TLS1_3_VERSION);
  return keys;
}

void Keys::use(std::shared_ptr<Keys> keys) { of_process() = std::move(keys); }
const std::shared_ptr<Keys>& Keys::in_use() { return of_process(); }

std::optional<proto::PeerIdentity> party_of(SSL* session) {
  const std::unique_ptr<X509, decltype(&X509_free)> certificate{SSL_get1_peer_certificate(session), X509_free};
  if (!certificate) return std::nullopt;
  proto::PeerIdentity party{.rank = proto::PeerRole::user, .name = entry_of(certificate.get(), NID_commonName)};
  const std::string said = entry_of(certificate.get(), NID_organizationalUnitName);
  for (const auto rank : {proto::PeerRole::gateway, proto::PeerRole::operator_, proto::PeerRole::member})
    if (said == to_string(rank)) party.rank = rank;
  return party;
}

Result<void> check_gateway(const Connection& connection) {
  const auto& party = connection.party();
  if (!party || party->rank != proto::PeerRole::user) return {};
  return fail(Code::refused, connection.peer() + " has the certificate of a user, and no gateway's",
              "check which program listens there");
}

}  // namespace ddb::net
