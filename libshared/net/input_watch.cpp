#include "net/input_watch.hpp"

#include <sys/epoll.h>
#include <unistd.h>

#include <boost/asio/detail/reactor.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <map>
#include <utility>

namespace ddb::net {

namespace asio = boost::asio;

/// The watches of a loop. Closing a socket takes it out of the epoll instance.
class InputWatch::Ends final : public asio::execution_context::service {
 public:
  using key_type = Ends;

  explicit Ends(asio::execution_context& context) : service{context}, epoll_{static_cast<asio::io_context&>(context)} {}

  /// False: the kernel is short of descriptors or memory.
  bool add(InputWatch& watch) {
    epoll_event event{.events = EPOLLRDHUP | EPOLLONESHOT, .data = {.fd = watch.descriptor_}};
    if (!open() || ::epoll_ctl(epoll_.native_handle(), EPOLL_CTL_ADD, watch.descriptor_, &event) != 0) return false;
    watches_[watch.descriptor_] = &watch;
    return true;
  }

  /// Another socket may have got its descriptor already.
  void remove(const InputWatch& watch) {
    if (const auto found = watches_.find(watch.descriptor_); found != watches_.end() && found->second == &watch)
      watches_.erase(found);
  }

 private:
  void shutdown() override {}

  bool open() {
    if (epoll_.is_open()) return true;
    const int made = ::epoll_create1(EPOLL_CLOEXEC);
    if (made < 0) return false;
    boost::system::error_code error;
    (void)epoll_.assign(made, error);
    error ? void(::close(made)) : wait();
    return !error;
  }

  void wait() {
    epoll_.async_wait(asio::posix::descriptor_base::wait_read, [this](const boost::system::error_code& error) {
      if (error) return;
      for (epoll_event event{}; ::epoll_wait(epoll_.native_handle(), &event, 1, 0) == 1;) report(event.data.fd);
      wait();
    });
  }

  void report(int descriptor) {
    const auto ended = watches_.extract(descriptor);
    if (!ended) return;
    ended.mapped()->hears_end_ = false;
    boost::system::error_code ignored;  // it is closed already
    (void)ended.mapped()->socket_.cancel(ignored);
  }

  asio::posix::stream_descriptor epoll_;
  std::map<int, InputWatch*> watches_;  // by descriptor
};

/// Waits for the first event of a socket since its last wait. Asio's reactor keeps track of that, but has no public call for it.
class InputWatch::Edge final : private asio::detail::reactor_op {
 public:
  explicit Edge(asio::execution_context& context)
      : reactor_op{{}, [](reactor_op*) { return done_and_exhausted; }, finish},
        reactor_{asio::use_service<asio::detail::reactor>(context)} {}

  /// `asks`: the kernel is asked whether there is input, so that an earlier event counts too.
  void start(Stream::socket& socket, bool asks, Task ready) {
    struct Inside : Stream::socket {
      using Stream::socket::impl_;
    };
    auto& registration = (socket.*&Inside::impl_).get_implementation().reactor_data_;
    ready_ = std::move(ready);
    reactor_.start_op(asio::detail::reactor::read_op, socket.native_handle(), registration, this, true, !asks);
  }

 private:
  /// Without an owner, the loop is being destroyed.
  static void finish(void* owner, asio::detail::operation* self, const boost::system::error_code& /*error*/, size_t /*bytes*/) {
    Task ready = std::exchange(static_cast<Edge*>(self)->ready_, nullptr);
    if (owner != nullptr) ready();
  }

  asio::detail::reactor& reactor_;
  Task ready_;
};

InputWatch::InputWatch(Loop& loop, Stream::socket& socket)
    : socket_{socket},
      descriptor_{socket.native_handle()},
      ends_{asio::use_service<Ends>(static_cast<asio::execution_context&>(loop.io()))},
      edge_{std::make_unique<Edge>(loop.io())},
      hears_end_{ends_.add(*this)} {}

InputWatch::~InputWatch() { ends_.remove(*this); }

void InputWatch::wait(bool drained, Task ready) { edge_->start(socket_, !drained || !hears_end_, std::move(ready)); }

}  // namespace ddb::net
