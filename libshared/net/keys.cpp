#include "net/keys.hpp"

#include <openssl/x509.h>

#include <chrono>
#include <thread>
#include <utility>

#include "net/certificate.hpp"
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
  KeyFiles files = look_for_keys(place_);
  if (!files.trouble) {
    const auto listed =
        files.revoked ? revocations_->assign(*files.revoked, files.path("revoked")) : std::unexpected(files.revoked.error());
    if (!listed) files.trouble = listed.error();
  }
  KeyChoice choice = choose_keys(files, current(), unix_seconds());
  if (revocations_->contains(choice.next.certificate())) choice.concern = "it is revoked";
  const std::lock_guard lock{mutex_};
  in_use_ = std::move(choice.next);
  concern_ = std::move(choice.concern);
  return choice.taken;
}

bool Keys::has_changed() const {
  const KeysInUse keys = current();
  const KeyFiles files = look_for_keys(place_);
  // SE4: the first keys wait until TLS is required, because some servers may not have theirs yet.
  if (!keys.context) return files.required;
  return files.certificates() != keys.certificates || (files.required && !keys.required);
}

void Keys::refresh(Instant now) {
  Instant last = refreshed_;
  if (now - last < refresh_interval || !refreshed_.compare_exchange_strong(last, now)) return;
  if (is_refreshing_ && !current().server && has_changed()) (void)reload();
}

Result<void> Keys::check_valid() const {
  const KeysInUse keys = current();
  const std::string objection = revocations_->contains(keys.certificate()) ? "it is revoked" : keys.objection(unix_seconds());
  if (objection.empty()) return {};
  return fail(Code::refused, "others refuse its certificate: " + objection, "see ddb-keys list");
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
  if (is_required()) return false;
  if (on_this_machine) return current().server || missing();
  return plain_allowed() || missing();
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
  proto::PeerIdentity party{.rank = proto::PeerRole::user, .name = subject_entry(certificate.get(), NID_commonName)};
  const std::string said = subject_entry(certificate.get(), NID_organizationalUnitName);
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
