#include "gateway/activity_port.hpp"

#include <utility>
#include <variant>

#include "codec/archive.hpp"
#include "net/keys.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t activity_links_max = 1024;  // each thread of each gateway keeps one

struct PortQuestion {
  std::string gateway;
  Topic topic = Topic::sessions;
  Bytes details{};

  static constexpr auto fields() { return FieldList<&PortQuestion::gateway, &PortQuestion::topic, &PortQuestion::details>{}; }
};

using PortAnswer = std::variant<Error, Bytes>;

bool may_watch(const net::Connection& connection) {
  if (connection.party()) return connection.party()->rank > proto::PeerRole::user;
  const auto& keys = net::Keys::in_use();
  return !keys || !keys->can_serve() || keys->plain_allowed();
}

/// FR3: a fragment can read any row, so a gateway that cannot check certificates takes none while nodes would ask for one.
bool may_send_fragments(const net::Connection& connection) {
  const auto& keys = net::Keys::in_use();
  return connection.party() || !keys || keys->plain_allowed() || (!keys->loaded() && !keys->is_required());
}

}  // namespace

Bytes port_question(const std::string& gateway, Topic topic, Bytes details) {
  return codec::encode(PortQuestion{gateway, topic, std::move(details)});
}

Result<Bytes> read_port_answer(const Result<Bytes>& body) {
  auto answer = body ? codec::decode<PortAnswer>(*body) : std::unexpected(body.error());
  if (!answer) return std::unexpected(answer.error());
  if (const auto* error = std::get_if<Error>(&*answer)) return std::unexpected(*error);
  return std::get<Bytes>(*std::move(answer));
}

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
  const auto received = [this, link, allowed = may_watch(*connection),
                         is_member = may_send_fragments(*connection)](proto::Packet&& packet) {
    const auto* const request = std::get_if<proto::ClientRequest>(&packet);
    if (request == nullptr) return;
    const Reply reply = [weak = std::weak_ptr{*link}, id = request->id](Result<Bytes> told) {
      if (const auto open = weak.lock())
        open->send(proto::ClientReply{id, codec::encode(told ? PortAnswer{*told} : PortAnswer{told.error()})});
    };
    allowed ? answer(request->body, is_member, reply)
            : reply(fail(Code::refused, "that takes the certificate of a gateway or an operator"));
  };
  *link = std::make_shared<net::Link>(
      loop_, std::move(connection), identity_,
      net::Link::Events{
          .hello = [](const proto::Hello&) {}, .packet = received, .closed = [this, link](const Error&) { links_.erase(link); }});
}

void ActivityPort::answer(BytesView question, bool is_member, Reply reply) const {
  const auto asked = codec::decode<PortQuestion>(question);
  if (!asked) return reply(std::unexpected(asked.error()));
  if (asked->gateway != options_.gateway) return reply(fail(Code::unavailable, "another gateway has its address now"));
  if (asked->topic == Topic::fragment && options_.fragments && is_member)
    return options_.fragments(asked->details, std::move(reply));
  if (asked->topic == Topic::probe && options_.probes) return options_.probes(asked->details, std::move(reply));
  if (asked->topic > Topic::traffic && asked->topic != Topic::loads && asked->topic != Topic::service)
    return reply(fail(Code::bad_data, "this gateway does not know the question"));
  reply(options_.answer(asked->topic));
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
      channels.emplace_back(loop, self, *address).expect_gateway();
      channels.back().request({}, port_question(port.gateway, topic), timeout, std::move(done));
    }));
  }
  std::vector<Result<Bytes>> answers;
  for (const auto& wait : waits) answers.push_back(read_port_answer(wait()));
  return answers;
}

}  // namespace ddb::gateway
