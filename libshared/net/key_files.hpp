// Reads a snapshot of a directory of keys, for key_choice.hpp. Internal to net/.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace ddb::net {

/// All from one directory, also when its name comes to mean another one meanwhile. Files are whole, or an error says what is wrong with them;
/// not_found: there is none.
struct KeyFiles {
  std::string directory;  // for messages, as those of `trouble`
  std::optional<Error>
      trouble;            // the directory cannot be read, or does not say whose keys are meant: then nothing below is known
  bool required = false;  // see keys.hpp
  std::string name;       // of the pair; empty: there is no key
  std::string lonely;     // where there is none: a certificate without its key
  Result<Bytes> authority{};
  Result<Bytes> certificate{};
  Result<Bytes> key{};
  Result<Bytes> revoked{};  // empty if there is no such file

  /// Changes whenever the keys, the authorities or the revocations are replaced.
  Bytes certificates() const { return authority.value_or("") + certificate.value_or("") + revoked.value_or("?"); }
  std::string path(const std::string& file) const { return directory + "/" + file; }
};

/// `place`: DIR, or DIR/NAME where it has the keys of several.
KeyFiles look_for_keys(const std::string& place);

}  // namespace ddb::net
