// Encrypts the blocks of one segment: libsodium's secretstream, with a random key that is sealed to public keys (J26).
#pragma once

#include <sodium/crypto_secretstream_xchacha20poly1305.h>

#include <optional>
#include <string>
#include <vector>

#include "backup/keys.hpp"

namespace ddb::backup {

/// What the owner of a private key needs to decrypt a segment. On disk: append fields only.
struct Envelope {
  std::string recipients;          // as fingerprints()
  std::vector<Bytes> sealed_keys;  // the stream's key, in a sealed box for each recipient
  Bytes stream_header;

  /// Whether its members have possible sizes, and `recipients` is fit for messages.
  bool is_well_formed() const;
  static constexpr auto fields() { return FieldList<&Envelope::recipients, &Envelope::sealed_keys, &Envelope::stream_header>{}; }
};

/// Either encrypts or decrypts, one block after the other.
class Cipher {
 public:
  /// What encryption adds to a block.
  static constexpr size_t overhead_bytes = crypto_secretstream_xchacha20poly1305_ABYTES;

  /// Begins to encrypt, and fills in the envelope. usage: a key is unusable.
  static Result<Cipher> seal(const PublicKeys& recipients, Envelope& envelope);
  /// Begins to decrypt. nullopt: none of the keys opens the envelope, which must be well formed.
  static std::optional<Cipher> open(const Envelope& envelope, const PrivateKeys& keys);
  ~Cipher();

  /// `header` is authenticated too, but is not part of the result.
  Bytes encrypt(BytesView plain, BytesView header);
  /// nullopt: the block or its header was changed, or it is not the next one.
  std::optional<Bytes> decrypt(BytesView encrypted, BytesView header);

 private:
  Cipher();

  crypto_secretstream_xchacha20poly1305_state state_;
};

}  // namespace ddb::backup
