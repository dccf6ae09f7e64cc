#include "server/node_stores.hpp"

#include <fmt/format.h>
#include <sys/resource.h>

#include <filesystem>
#include <future>
#include <set>
#include <thread>
#include <utility>

#include "base/cause.hpp"
#include "net/signal_stack.hpp"
#include "wal/private_files.hpp"

namespace ddb::server {

namespace {

Result<void> check_directories(const std::vector<std::string>& directories) {
  if (directories.empty() || directories.size() > NodeStoresOptions::stores_max) {
    return fail(Code::usage, fmt::format("a node takes 1 to {} data directories", NodeStoresOptions::stores_max),
                "start further nodes for the rest");
  }
  std::set<std::filesystem::path> seen;
  for (const std::string& directory : directories) {
    std::error_code unknown;  // opening it will tell
    const auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(directory, unknown), unknown) / "";
    if (!unknown && !seen.insert(path).second)
      return fail(Code::usage, "the data directory " + directory + " is named twice", "give each store its own");
  }
  return {};
}

/// Each store has two connections to every other in the cluster, so a few of them exceed the usual soft limit of 1024.
void allow_more_files() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

Result<void> advance_port(net::Address& address, size_t by) {
  if (address.is_local() || address.port + by > UINT16_MAX) {
    return fail(Code::usage, fmt::format("store {} has no port after {}", by + 1, to_string(address)),
                "several stores take consecutive ports: name the first as HOST:PORT");
  }
  if (address.port != 0) address.port = static_cast<uint16_t>(address.port + by);
  return {};
}

Error in_directory(Error error, const std::string& directory) {
  if (!error.message.contains(directory)) error.message = directory + ": " + error.message;
  const Cause cause = error.cause;
  return std::move(error).with(cause, {.name = directory});
}

Result<NodeServerOptions> options_of_store(const NodeStoresOptions& all, size_t place) {
  NodeServerOptions one = static_cast<const NodeServerOptions&>(all);
  one.directory = all.directories[place];
  if (all.directories.size() == 1) return one;
  one.first_store = StoreId{};
  one.stores = static_cast<uint32_t>(all.directories.size());
  one.disk.fatal = [directory = one.directory](const Error& error) { throw Failure{in_directory(error, directory)}; };
  if (place == 0) return one;
  auto advertised = one.advertise.empty() ? Result<net::Address>{} : net::parse_address(one.advertise);
  if (!advertised) return std::unexpected(advertised.error());
  for (net::Address* address : {&one.listen, &one.metrics.listen, &*advertised}) {
    if (auto advanced = advance_port(*address, place); !advanced) return std::unexpected(advanced.error());
  }
  if (!one.advertise.empty()) one.advertise = to_string(*advertised);
  return one;
}

/// Sentences begin with the directory, and events end in the store's place on the command line.
Events events_of_store(const Events& all, const NodeStoresOptions& options, size_t place) {
  if (options.directories.size() == 1) return all;
  const std::string directory = options.directories[place];
  const auto named = [directory, place](const std::string& line) {
    return line.starts_with("event=") ? fmt::format("{} data={}", line, place + 1) : directory + ": " + line;
  };
  Events one{.info = [named, tell = all.info](const std::string& line) { tell(named(line)); },
             .warning = [named, tell = all.warning](const std::string& line) { tell(named(line)); },
             .failed = [directory, tell = all.failed](const Error& error) { tell(in_directory(error, directory)); }};
  if (all.story) one.story = [named, tell = all.story](bool trouble, const std::string& line) { tell(trouble, named(line)); };
  return one;
}

}  // namespace

struct NodeStores::Other {
  net::Loop loop;
  std::unique_ptr<NodeServer> server;  // its thread's
  std::promise<Result<void>> opened;
  std::thread thread;
};

NodeStores::NodeStores(net::Loop& loop, std::function<void(const Error&)> failed) : loop_{loop}, failed_{std::move(failed)} {}

NodeStores::~NodeStores() {
  for (const auto& other : others_) other->loop.stop();
  for (const auto& other : others_) other->thread.join();
}

Result<std::unique_ptr<NodeStores>> NodeStores::open(net::Loop& loop, const NodeStoresOptions& options, const Events& events) {
  if (auto checked = check_directories(options.directories); !checked) return std::unexpected(checked.error());
  std::vector<NodeServerOptions> each;
  for (size_t place = 0; place < options.directories.size(); ++place) {
    auto one = options_of_store(options, place);
    if (!one) return std::unexpected(one.error());
    if (const auto warning = wal::open_directory_warning(one->directory)) events.warning(*warning);
    each.push_back(*std::move(one));
  }
  if (each.size() > 1) allow_more_files();
  std::unique_ptr<NodeStores> stores{new NodeStores{loop, events.failed}};
  auto first = NodeServer::open(loop, each.front(), events_of_store(events, options, 0));
  if (!first) return std::unexpected(each.size() > 1 ? in_directory(first.error(), each.front().directory) : first.error());
  stores->first_ = *std::move(first);

  std::vector<std::future<Result<void>>> opened;
  for (size_t place = 1; place < each.size(); ++place) {
    each[place].first_store = stores->first_->store();
    Other& other = *stores->others_.emplace_back(std::make_unique<Other>());
    other.loop.set_spin(options.spin);
    opened.push_back(other.opened.get_future());
    other.thread =
        std::thread{&NodeStores::live, stores.get(), std::ref(other), each[place], events_of_store(events, options, place)};
  }
  for (auto& one : opened) {
    if (const auto result = one.get(); !result) return std::unexpected(result.error());
  }
  return stores;
}

Result<bool> NodeStores::mend(const NodeStoresOptions& options, const Events& events, const Error& failure) {
  bool any = false;
  for (size_t place = 0; place < options.directories.size(); ++place) {
    if (!failure.about().name.empty() && failure.about().name != options.directories[place]) continue;  // mending copies it all
    const auto one = options_of_store(options, place);
    if (!one) return std::unexpected(one.error());
    const auto mended = NodeServer::mend(*one, events_of_store(events, options, place));
    if (!mended) return mended;
    any = any || *mended;
  }
  return any;
}

/// On the store's own thread.
void NodeStores::live(Other& other, const NodeServerOptions& options, Events events) {
  net::SignalStack stack;
  std::optional<Error> failure;
  events.failed = [&](const Error& error) {
    failure = error;
    other.loop.stop();
  };
  auto server = NodeServer::open(other.loop, options, std::move(events));
  if (server) {
    other.server = *std::move(server);
    other.opened.set_value({});
    try {
      other.loop.run();
    } catch (const Failure& thrown) {
      failure = thrown.error;
    }
    other.server.reset();
  } else {
    other.opened.set_value(std::unexpected(in_directory(server.error(), options.directory)));
  }
  loop_.post([this, failure, directory = options.directory] {
    failure ? failed_(in_directory(*failure, directory)) : one_has_stopped();
  });
}

void NodeStores::stop(std::function<void()> done) {
  all_stopped_ = std::move(done);
  for (const auto& other : others_) other->loop.post([&self = *other] { self.server->stop([&self] { self.loop.stop(); }); });
  first_->stop([this] { one_has_stopped(); });
}

void NodeStores::one_has_stopped() {
  if (++stopped_ == others_.size() + 1) all_stopped_();
}

}  // namespace ddb::server
