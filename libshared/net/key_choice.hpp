// Chooses a program's TLS keys from its current ones and those in its directory (SE2). It uses no file or clock. Internal to
// net/.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/key_files.hpp"

namespace ddb::net {

struct KeysInUse {
  std::shared_ptr<boost::asio::ssl::context> context{};  // null: none yet
  bool required = false;                                 // once seen, for good
  bool server = false;                                   // an authority alone is nothing to a server
  Bytes certificates{};                                  // KeyFiles::certificates() of the files that `context` was made of

  bool can_serve() const;
  /// Null if there is none to show.
  const X509* certificate() const;
  /// Why a peer with the same authorities refuses the certificate at that time; empty: it does not.
  std::string objection(int64_t unix_seconds) const;
  /// When the first of the authorities above the certificate expires, in Unix seconds; nullopt: none of them is known.
  std::optional<int64_t> authority_expiry() const;
};

struct KeyChoice {
  KeysInUse next;
  Result<void> taken;  // an error: the files are refused, and `next` has the keys of before
  /// What others will have against the certificate in `next`, as "a.crt: certificate has expired"; empty: nothing.
  std::string concern;
};

/// Keys that cannot serve never take the place of such that can, nor those that nobody takes the place of such that count.
KeyChoice choose_keys(const KeyFiles& found, const KeysInUse& in_use, int64_t unix_seconds);

}  // namespace ddb::net
