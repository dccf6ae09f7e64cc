// SCRAM-SHA-256 (RFC 5802, RFC 7677): one proves that he knows a password, and the other that he has been told of it, and neither says it.
//
// Salts and nonces are given, by whoever has a source of chance.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace ddb::sql {

constexpr int scram_iterations = 4096;  // as PostgreSQL

/// What is kept instead of a password.
struct Verifier {
  int iterations = scram_iterations;
  Bytes salt;
  Bytes stored_key;
  Bytes server_key;
};

Verifier verifier_of(std::string_view password, BytesView salt, int iterations = scram_iterations);
/// SCRAM-SHA-256$iterations:salt$stored:server, as PostgreSQL writes it.
std::string to_text(const Verifier& verifier);
/// nullopt: it is no such text, and so a password.
std::optional<Verifier> parse_verifier(std::string_view text);
/// Of a role that does not exist: the same for each name, so that nobody learns that (SE11). No password fits.
Verifier mock_verifier(BytesView secret, std::string_view role);

/// Channel binding: what the connection is encrypted with (tls-server-end-point); empty: it is not.
class ScramServer {
 public:
  ScramServer(Verifier verifier, std::string nonce, Bytes binding)
      : verifier_{std::move(verifier)}, nonce_{std::move(nonce)}, binding_{std::move(binding)} {}

  /// Answers the client's first message. bad_data: it is none.
  Result<std::string> first(std::string_view message, bool binds);
  /// Answers its second one. refused: he does not know the password, or speaks over another connection than he thinks; bad_data.
  Result<std::string> last(std::string_view message);

 private:
  Verifier verifier_;
  std::string nonce_;
  Bytes binding_;
  std::string header_;  // of the client's first message: what it says of channel binding
  std::string so_far_;  // the messages that proofs are about
};

class ScramClient {
 public:
  ScramClient(std::string password, std::string nonce, Bytes binding)
      : password_{std::move(password)}, nonce_{std::move(nonce)}, binding_{std::move(binding)} {}

  bool binds() const { return !binding_.empty(); }
  std::string first();
  /// bad_data: it is no answer to that.
  Result<std::string> last(std::string_view answer);
  /// refused: the server does not know the password itself.
  Result<void> check(std::string_view answer) const;

 private:
  std::string password_;
  std::string nonce_;
  Bytes binding_;
  std::string bare_;
  Bytes signature_;  // that the server has to show
};

}  // namespace ddb::sql
