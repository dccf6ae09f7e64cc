// Connections within one process to a server that other processes reach by TCP.
#pragma once

#include "net/address.hpp"
#include "net/loop.hpp"

namespace ddb::net {

/// From now on, a dialer of this loop that asks for `known_as` is connected without system calls, and without TLS, to the listener
/// of this loop at `listening`, as long as there is one with ListenOptions::in_process. On the loop's thread.
void reach_in_process(Loop& loop, const Address& known_as, const Address& listening);

}  // namespace ddb::net
