// The key pairs of encrypted backups, and their files. ddb-backup(5) describes them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace ddb::backup {

/// X25519, 32 bytes.
struct PublicKey {
  Bytes bytes;

  /// 16 hexadecimal digits that name the key in backups and messages, and do not reveal it.
  std::string fingerprint() const;
  /// One word, which ends in the fingerprint: a mistyped key would give backups that nobody can read.
  std::string text() const;
  /// nullopt: text() does not give that.
  static std::optional<PublicKey> parse(std::string_view text);
};

/// X25519, 32 bytes.
struct PrivateKey {
  Bytes bytes;

  static PrivateKey generate();
  PublicKey public_key() const;
  /// One word, which ends in the public key's fingerprint.
  std::string text() const;
  /// nullopt: text() does not give that.
  static std::optional<PrivateKey> parse(std::string_view text);
};

using PublicKeys = std::vector<PublicKey>;
using PrivateKeys = std::vector<PrivateKey>;

/// Sorted, each once, and joined by commas; empty for no keys.
std::string fingerprints(const PublicKeys& keys);

/// Each argument is the text of a key, or a file with it. Errors: usage; of File.
Result<PublicKeys> read_public_keys(const std::vector<std::string>& arguments);
/// Errors: usage; of File.
Result<PrivateKeys> read_private_keys(const std::vector<std::string>& paths);
/// Writes a new private key to `path` and its public key to `path`.pub, durably. Errors: cannot_create, also if one exists; of File.
Result<PublicKey> write_key_pair(const std::string& path);

}  // namespace ddb::backup
