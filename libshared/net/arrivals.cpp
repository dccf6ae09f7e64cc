#include "net/arrivals.hpp"

#include <utility>

#include "net/log_pairs.hpp"

namespace ddb::net {

namespace {

constexpr size_t request_bytes = 8;  // of PostgreSQL's questions: their length, and a number above all versions
constexpr BytesView ssl_request{"\0\0\0\x08\x04\xd2\x16\x2f", request_bytes};
constexpr BytesView gss_request{"\0\0\0\x08\x04\xd2\x16\x30", request_bytes};
constexpr BytesView cancel_request{"\0\0\0\x10\x04\xd2\x16\x2e", request_bytes};
constexpr BytesView handshake_record{"\x16\x03",
                                     2};  // no frame of 790 bytes comes first, nor does such a MessagePack-RPC request

}  // namespace

FirstWords first_words(BytesView bytes, Opening opening) {
  if (bytes.empty()) return FirstWords::none;
  if (bytes.starts_with(handshake_record)) return FirstWords::tls;
  if (opening == Opening::asking && bytes == ssl_request) return FirstWords::ask_tls;
  if (opening == Opening::asking && bytes == gss_request) return FirstWords::ask_gss;
  if (opening == Opening::asking && bytes == cancel_request) return FirstWords::cancel;
  return FirstWords::plain;
}

void Arrivals::take(ConnectionPtr connection) {
  const auto& keys = keys_for(options_.connection);
  if (!keys || !keys->can_serve()) {
    if (may_go_without(*connection)) return accepted_(std::move(connection));
    if (options_.refused) options_.refused(refusal_line(connection->peer(), "this server has no keys for TLS yet"));
    return;  // which closes it
  }
  if (waiting_.size() == waiting_max) turn_away(waiting_.begin(), "too many others came before it had said who it is");
  const auto who = waiting_.insert(waiting_.end(), {std::move(connection), Timer{loop_}});
  who->timer.after(patience, [this, who] { turn_away(who, "it does not say who it is"); });
  listen(who);
}

void Arrivals::listen(Place who) {
  Beginning{*who->connection}.first_bytes([this, who](BytesView bytes) { heard(who, first_words(bytes, options_.opening)); });
}

void Arrivals::heard(Place who, FirstWords words) {
  Beginning beginning{*who->connection};
  switch (words) {
    case FirstWords::none: waiting_.erase(who); return;
    case FirstWords::tls:
      // A handshake takes milliseconds. A busy server that made them for those who have given up would be late for their next attempts too.
      return beginning.has_peer_left() ? turn_away(who, "it has left before its handshake began") : secure(who);
    case FirstWords::ask_tls:
      beginning.drop(request_bytes);
      beginning.say("S");
      return secure(who);
    case FirstWords::ask_gss:
      beginning.drop(request_bytes);
      beginning.say("N");
      return listen(who);
    case FirstWords::cancel: return let_in(who);
    case FirstWords::plain: break;
  }
  may_go_without(*who->connection) ? let_in(who) : turn_away(who, "it speaks no TLS");
}

bool Arrivals::may_go_without(const Connection& connection) const {
  const auto& keys = keys_for(options_.connection);
  const auto peer = parse_address(connection.peer());
  if (!peer || peer->is_local()) return true;  // the permissions of the socket's file decide
  // Ports that ask for no certificate have logins of their own.
  if (is_loopback(*peer)) return options_.opening == Opening::asking || !keys || !keys->is_required();
  return options_.insecure && (!keys || keys->plain_allowed());
}

void Arrivals::secure(Place who) {
  const bool certificate_wanted = options_.opening == Opening::straight;
  Beginning{*who->connection}.secure(*keys_for(options_.connection), true, certificate_wanted, [this, who](Result<void> secured) {
    secured ? let_in(who) : turn_away(who, secured.error().message);
  });
}

void Arrivals::let_in(Place who) {
  ConnectionPtr connection = std::move(who->connection);
  waiting_.erase(who);
  accepted_(std::move(connection));
}

void Arrivals::turn_away(Place who, const std::string& reason) {
  if (options_.refused) options_.refused(refusal_line(who->connection->peer(), reason));
  waiting_.erase(who);  // which closes it
}

}  // namespace ddb::net
