// One timer that checks, several times a second, all transactions of this process that hold or await row locks.
#pragma once

#include <vector>

#include "net/loop.hpp"

namespace ddb::client {

class LockWatch {
 public:
  class Watched {
   public:
    virtual void look(Instant now) = 0;

   protected:
    ~Watched() = default;

   private:
    friend LockWatch;
    size_t place_ = 0;  // in watched_
  };

  explicit LockWatch(net::Loop& loop) : timer_{loop} {}

  /// Until remove(), which must come before it goes. Each once.
  void add(Watched& one);
  void remove(Watched& one);

 private:
  void look_later();

  net::Timer timer_;
  std::vector<Watched*> watched_;
};

}  // namespace ddb::client
