#include "backup/keys.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <cstdio>
#include <set>

#include "backup/file.hpp"
#include "backup/sodium.hpp"
#include "codec/pasted_text.hpp"

namespace ddb::backup {

namespace {

constexpr std::string_view public_key_label = "ddb-public-", private_key_label = "ddb-private-";
constexpr size_t key_bytes = 32;
constexpr size_t fingerprint_bytes = 8;
constexpr size_t key_file_bytes_max = 1024;

template <class Key>
std::optional<Key> parse_key(std::string_view text, std::string_view label) {
  Key key{Bytes(key_bytes, '\0')};
  if (text.size() < label.size() + 2 * key_bytes) return std::nullopt;
  if (sodium_hex2bin(octets(key.bytes), key_bytes, text.data() + label.size(), 2 * key_bytes, nullptr, nullptr, nullptr) != 0)
    return std::nullopt;
  return key.text() == text ? std::optional{key} : std::nullopt;
}

Result<std::string> read_key_file(const std::string& path) {
  if (path.starts_with(private_key_label) && path.size() > 2 * key_bytes)
    return fail(Code::usage, "a private key does not belong on the command line", "name the file of a key");
  auto file = File::open(path);
  auto text = file ? file->read(key_file_bytes_max) : std::unexpected(file.error());
  if (text) text = codec::without_blanks(codec::plain_text(*text));
  return text;
}

Result<void> write_key_file(const std::string& path, const std::string& text) {
  auto file = File::create_new(path);
  if (!file) return std::unexpected(file.error());
  auto done = file->write(text + "\n");
  if (done) done = file->publish(path);
  if (!done) (void)std::remove(path.c_str());
  return done;
}

}  // namespace

std::string PublicKey::fingerprint() const {
  start_sodium();
  Bytes hash(crypto_generichash_BYTES, '\0');
  crypto_generichash(octets(hash), hash.size(), octets(bytes), bytes.size(), nullptr, 0);
  return to_hex(hash.substr(0, fingerprint_bytes));
}

std::string PublicKey::text() const { return fmt::format("{}{}-{}", public_key_label, to_hex(bytes), fingerprint()); }

std::optional<PublicKey> PublicKey::parse(std::string_view text) { return parse_key<PublicKey>(text, public_key_label); }

PrivateKey PrivateKey::generate() {
  start_sodium();
  PrivateKey key{Bytes(key_bytes, '\0')};
  randombytes_buf(key.bytes.data(), key_bytes);
  return key;
}

PublicKey PrivateKey::public_key() const {
  start_sodium();
  PublicKey key{Bytes(key_bytes, '\0')};
  crypto_scalarmult_base(octets(key.bytes), octets(bytes));
  return key;
}

std::string PrivateKey::text() const {
  return fmt::format("{}{}-{}", private_key_label, to_hex(bytes), public_key().fingerprint());
}

std::optional<PrivateKey> PrivateKey::parse(std::string_view text) { return parse_key<PrivateKey>(text, private_key_label); }

std::string fingerprints(const PublicKeys& keys) {
  std::set<std::string> all;
  for (const PublicKey& key : keys) all.insert(key.fingerprint());
  return fmt::format("{}", fmt::join(all, ","));
}

Result<PublicKeys> read_public_keys(const std::vector<std::string>& arguments) {
  PublicKeys keys;
  for (const std::string& argument : arguments) {
    const std::string pasted = codec::without_blanks(codec::plain_text(argument));
    const bool is_text = pasted.starts_with(public_key_label) && !argument.contains('.');
    const auto text = is_text ? Result<std::string>{pasted} : read_key_file(argument);
    if (!text) return std::unexpected(text.error());
    auto key = PublicKey::parse(*text);
    if (!key)
      return fail(Code::usage, argument + " is not a public key, or is damaged", "name the .pub file of ddb-backup keygen");
    keys.push_back(*std::move(key));
  }
  return keys;
}

Result<PrivateKeys> read_private_keys(const std::vector<std::string>& paths) {
  PrivateKeys keys;
  for (const std::string& path : paths) {
    const auto text = read_key_file(path);
    if (!text) return std::unexpected(text.error());
    auto key = PrivateKey::parse(*text);
    if (!key)
      return fail(Code::usage, path + " is not a private key, or is damaged", "name the file of ddb-backup keygen, without .pub");
    keys.push_back(*std::move(key));
  }
  return keys;
}

Result<PublicKey> write_key_pair(const std::string& path) {
  const PrivateKey key = PrivateKey::generate();
  if (auto written = write_key_file(path, key.text()); !written) return std::unexpected(written.error());
  const std::string public_path = path + ".pub";
  if (auto written = write_key_file(public_path, key.public_key().text()); !written) {
    (void)std::remove(path.c_str());
    return std::unexpected(written.error());
  }
  ::chmod(public_path.c_str(), 0644);
  return key.public_key();
}

}  // namespace ddb::backup
