// The body of a request, kept so that it can be sent again, with its digests.
#pragma once

#include <md5.h>
#include <openssl/evp.h>

#include <memory>
#include <optional>
#include <string>

#include "backup/file.hpp"

namespace ddb::bucket {

/// The first 8 MiB are in memory, and the rest in a temporary file. Errors: store_full, io.
class Payload {
 public:
  Payload() { clear(); }

  void clear();
  Result<void> append(BytesView bytes);
  /// Up to so many bytes; none only at the end. Nothing may be appended afterwards.
  Result<Bytes> read(uint64_t offset, size_t bytes);

  uint64_t size() const { return size_; }
  std::string sha256_hex() const;
  std::string md5_base64() const;

 private:
  using Digest = std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)>;

  Bytes memory_;
  std::optional<backup::File> rest_;
  uint64_t size_ = 0;
  Digest sha256_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  MD5_CTX md5_{};  // not OpenSSL's, which a system may forbid
};

}  // namespace ddb::bucket
