#include "backup/cipher.hpp"

#include <algorithm>
#include <array>

#include "backup/sodium.hpp"

namespace ddb::backup {

namespace {

/// Erased after its use, so that the memory of a writer opens no earlier segment.
struct StreamKey : std::array<unsigned char, crypto_secretstream_xchacha20poly1305_KEYBYTES> {
  ~StreamKey() { sodium_memzero(data(), size()); }
};

constexpr size_t sealed_key_bytes = crypto_secretstream_xchacha20poly1305_KEYBYTES + crypto_box_SEALBYTES;
constexpr size_t stream_header_bytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;

}  // namespace

bool Envelope::is_well_formed() const {
  return !recipients.empty() && recipients.find_first_not_of("0123456789abcdef,") == std::string::npos &&
         stream_header.size() == stream_header_bytes &&
         std::ranges::all_of(sealed_keys, [](const Bytes& sealed) { return sealed.size() == sealed_key_bytes; });
}

Cipher::Cipher() : state_{} { start_sodium(); }

Cipher::~Cipher() { sodium_memzero(&state_, sizeof state_); }

Result<Cipher> Cipher::seal(const PublicKeys& recipients, Envelope& envelope) {
  Cipher cipher;
  StreamKey key;
  crypto_secretstream_xchacha20poly1305_keygen(key.data());
  envelope = {fingerprints(recipients), {}, Bytes(stream_header_bytes, '\0')};
  for (const PublicKey& recipient : recipients) {
    Bytes& sealed = envelope.sealed_keys.emplace_back(sealed_key_bytes, '\0');
    if (crypto_box_seal(octets(sealed), key.data(), key.size(), octets(recipient.bytes)) != 0)
      return fail(Code::usage, "key " + recipient.fingerprint() + " is unusable", "make one with ddb-backup keygen");
  }
  crypto_secretstream_xchacha20poly1305_init_push(&cipher.state_, octets(envelope.stream_header), key.data());
  return cipher;
}

std::optional<Cipher> Cipher::open(const Envelope& envelope, const PrivateKeys& keys) {
  DDB_ASSERT(envelope.is_well_formed());
  Cipher cipher;
  StreamKey key;
  for (const PrivateKey& secret : keys) {
    const PublicKey recipient = secret.public_key();
    for (const Bytes& sealed : envelope.sealed_keys) {
      if (crypto_box_seal_open(key.data(), octets(sealed), sealed.size(), octets(recipient.bytes), octets(secret.bytes)) != 0)
        continue;
      crypto_secretstream_xchacha20poly1305_init_pull(&cipher.state_, octets(envelope.stream_header), key.data());
      return cipher;
    }
  }
  return std::nullopt;
}

Bytes Cipher::encrypt(BytesView plain, BytesView header) {
  Bytes encrypted(plain.size() + overhead_bytes, '\0');
  crypto_secretstream_xchacha20poly1305_push(&state_, octets(encrypted), nullptr, octets(plain), plain.size(), octets(header),
                                             header.size(), crypto_secretstream_xchacha20poly1305_TAG_MESSAGE);
  return encrypted;
}

std::optional<Bytes> Cipher::decrypt(BytesView encrypted, BytesView header) {
  if (encrypted.size() < overhead_bytes) return std::nullopt;
  Bytes plain(encrypted.size() - overhead_bytes, '\0');
  if (crypto_secretstream_xchacha20poly1305_pull(&state_, octets(plain), nullptr, nullptr, octets(encrypted), encrypted.size(),
                                                 octets(header), header.size()) != 0)
    return std::nullopt;
  return plain;
}

}  // namespace ddb::backup
