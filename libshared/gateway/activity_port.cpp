#include "gateway/activity_port.hpp"

#include <utility>
#include <variant>

#include "codec/archive.hpp"
#include "net/keys.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t activity_links_max = 64;

struct PortQuestion {
  std::string gateway;
  Topic topic = Topic::sessions;

  static constexpr auto fields() { return FieldList<&PortQuestion::gateway, &PortQuestion::topic>{}; }
};

using PortAnswer = std::variant<Error, Bytes>;

bool may_watch(const net::Connection& connection) {
  if (connection.party()) return connection.party()->rank > proto::PeerRole::user;
  const auto& keys = net::Keys::in_use();
  return !keys || !keys->can_serve() || keys->plain_allowed();
}

Result<Bytes> read_port_answer(const Result<Bytes>& body) {
  auto answer = body ? codec::decode<PortAnswer>(*body) : std::unexpected(body.error());
  if (!answer) return std::unexpected(answer.error());
  if (const auto* error = std::get_if<Error>(&*answer)) return std::unexpected(*error);
  return std::get<Bytes>(*std::move(answer));
}

}  // namespace

Result<std::unique_ptr<ActivityPort>> ActivityPort::open(net::Loop& loop, Options options) {
  std::unique_ptr<ActivityPort> port{new ActivityPort{loop, std::move(options)}};
  auto listener = net::Listener::open(loop, port->options_.listen, {.insecure = port->options_.insecure},
                                      std::bind_front(&ActivityPort::accept, port.get()));
  if (!listener) return std::unexpected(listener.error());
  port->listener_ = *std::move(listener);
  return port;
}

void ActivityPort::accept(net::ConnectionPtr connection) {
  if (links_.size() == activity_links_max) links_.pop_front();
  const auto link = links_.emplace(links_.end());
  const auto received = [this, link, allowed = may_watch(*connection)](proto::Packet&& packet) {
    const auto* const request = std::get_if<proto::ClientRequest>(&packet);
    if (request == nullptr) return;
    auto told = allowed ? answer(request->body) : fail(Code::refused, "that takes the certificate of a gateway or an operator");
    (*link)->send(proto::ClientReply{request->id, codec::encode(told ? PortAnswer{*std::move(told)} : PortAnswer{told.error()})});
  };
  *link = std::make_unique<net::Link>(
      loop_, std::move(connection), identity_,
      net::Link::Events{
          .hello = [](const proto::Hello&) {}, .packet = received, .closed = [this, link](const Error&) { links_.erase(link); }});
}

Result<Bytes> ActivityPort::answer(BytesView question) const {
  const auto asked = codec::decode<PortQuestion>(question);
  if (!asked) return std::unexpected(asked.error());
  if (asked->gateway != options_.gateway) return fail(Code::unavailable, "another gateway has its address now");
  if (asked->topic > Topic::traffic) return fail(Code::bad_data, "this gateway does not know the question");
  return options_.answer(asked->topic);
}

std::vector<Result<Bytes>> ask_ports(net::Loop& loop, client::Scheduler& scheduler, const std::vector<GatewayPort>& ports,
                                     Topic topic, Duration timeout) {
  const net::Identity self;
  std::list<client::Channel> channels;
  std::vector<std::function<Result<Bytes>()>> waits;
  for (const GatewayPort& port : ports) {
    waits.emplace_back(client::begin_wait<Bytes>(scheduler, [&](client::Done<Bytes> done) {
      const auto address = net::parse_address(port.address);
      if (!address) return done(std::unexpected(address.error()));
      channels.emplace_back(loop, self, *address)
          .request({}, codec::encode(PortQuestion{port.gateway, topic}), timeout, std::move(done));
    }));
  }
  std::vector<Result<Bytes>> answers;
  for (const auto& wait : waits) answers.push_back(read_port_answer(wait()));
  return answers;
}

}  // namespace ddb::gateway
