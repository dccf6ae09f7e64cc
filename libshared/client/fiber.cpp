#include "client/fiber.hpp"

#include <boost/context/fiber.hpp>
#include <map>
#include <utility>

#include "base/assert.hpp"
#include "base/crash_context.hpp"
#include "client/stacks.hpp"
#include "client/blocking_scope.hpp"
#include "env/yield.hpp"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#endif

namespace ddb::client {

namespace context = boost::context;

namespace {

constexpr Duration stacks_patience = std::chrono::seconds{1};  // what nobody has needed for so long is given back

struct StackBounds {
  const void* bottom = nullptr;
  size_t size = 0;
};

/// AddressSanitizer must know which stack runs. Otherwise an exception leaves the frames that it unwinds poisoned, and false reports follow.
/// `frames`: what it keeps for the stack that is left; nullptr: that one has ended.
void begin_switch([[maybe_unused]] void** frames, [[maybe_unused]] StackBounds to) {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(frames, to.bottom, to.size);
#endif
}

/// Returns the stack that was left.
StackBounds end_switch([[maybe_unused]] void* frames) {
  StackBounds from;
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(frames, &from.bottom, &from.size);
#endif
  return from;
}

/// As Boost.Context wants to see them.
struct StackAllocator {
  Stacks* stacks;
  StackBounds* bounds;
  context::stack_context allocate() {
    const context::stack_context stack = stacks->take();
    *bounds = {static_cast<const char*>(stack.sp) - stack.size, stack.size};
    return stack;
  }
  void deallocate(context::stack_context& stack) noexcept { stacks->give_back(stack); }
};

}  // namespace

struct Fibers::Fiber {
  context::fiber self;    // where it goes on; empty while it runs and once it has ended
  context::fiber caller;  // while it runs: who resumed it
  std::shared_ptr<Parking> parking;  // what it waits for
  StackBounds stack;
  StackBounds caller_stack;
  env::YieldState yield_state;  // while it runs: that of its caller
  const CrashContext* crash_context = nullptr;  // likewise
};

struct Fibers::Impl : std::enable_shared_from_this<Impl> {
  Impl(net::Loop& the_loop, size_t stack_bytes) : loop{the_loop}, stacks{stack_bytes}, quiet{the_loop} {}

  /// From the loop: a fiber resumed within another's callback would run on that one's stack.
  void resume_soon(uint64_t id) {
    loop.post([self = shared_from_this(), id] { self->resume(id); });
  }

  void resume(uint64_t id) {
    const auto found = fibers.find(id);
    if (found == fibers.end()) return;
    DDB_ASSERT(running == 0);
    running = id;
    Fiber& fiber = found->second;
    if (env::Yielder* const yielder = fiber.yield_state.yielder) yielder->restart();
    std::swap(env::yield_state, fiber.yield_state);
    std::swap(crash_context, fiber.crash_context);
    void* frames = nullptr;
    begin_switch(&frames, fiber.stack);
    fiber.self = std::move(fiber.self).resume();
    end_switch(frames);
    std::swap(env::yield_state, fiber.yield_state);
    std::swap(crash_context, fiber.crash_context);
    running = 0;
    if (fiber.self) return;
    fibers.erase(found);
    if (stacks.idle() > Stacks::idle_min && !quiet.pending()) watch_stacks();
  }

  /// An idle loop is not woken for nothing: it ends once there is no more to give back.
  void watch_stacks() {
    quiet.after(stacks_patience, [this] {
      if (stacks.release_unneeded()) watch_stacks();
    });
  }

  net::Loop& loop;
  Stacks stacks;  // outlives the fibers
  net::Timer quiet;
  bool stopping = false;
  uint64_t last_id = 0;
  uint64_t running = 0;  // zero: the loop
  std::map<uint64_t, Fiber> fibers;
};

Fibers::Fibers(net::Loop& loop, size_t stack_bytes) : impl_{std::make_shared<Impl>(loop, stack_bytes)} {}
Fibers::~Fibers() { DDB_ASSERT(impl_->fibers.empty()); }

void Fibers::spawn(std::function<void()> body) {
  const uint64_t id = ++impl_->last_id;
  Fiber& fiber = impl_->fibers[id];
  fiber.self = context::fiber{std::allocator_arg, StackAllocator{&impl_->stacks, &fiber.stack},
                              [this, &fiber, run = std::move(body)](context::fiber&& caller) {
                                fiber.caller_stack = end_switch(nullptr);
                                fiber.caller = std::move(caller);
                                run();
                                statement = nullptr;
                                begin_switch(nullptr, fiber.caller_stack);
                                return std::move(fiber.caller);
                              }};
  impl_->resume_soon(id);
}

bool Fibers::park(const std::shared_ptr<Parking>& parking) {
  if (impl_->running == 0 && BlockingScope::scheduler() != nullptr) return BlockingScope::scheduler()->park(parking);
  DDB_ASSERT(impl_->running != 0);
  const uint64_t id = impl_->running;
  Fiber& fiber = impl_->fibers.at(id);
  fiber.parking = parking;
  auto own_statement = std::move(statement);
  if (impl_->stopping) impl_->resume_soon(id);  // who waits for another fiber's end in steps has to let it come to that
  else parking->resume = [impl = impl_.get(), id] { impl->resume_soon(id); };
  void* frames = nullptr;
  begin_switch(&frames, fiber.caller_stack);
  fiber.caller = std::move(fiber.caller).resume();
  fiber.caller_stack = end_switch(frames);
  statement = std::move(own_statement);
  parking->resume = nullptr;
  fiber.parking.reset();
  return parking->woken;
}

void Fibers::stop() {
  if (std::exchange(impl_->stopping, true)) return;
  for (auto& [id, fiber] : impl_->fibers)
    if (fiber.parking && !fiber.parking->woken) impl_->resume_soon(id);
}

size_t Fibers::count() const { return impl_->fibers.size(); }
bool Fibers::inside() const { return impl_->running != 0; }

}  // namespace ddb::client
