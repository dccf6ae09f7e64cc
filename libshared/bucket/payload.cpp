#include "bucket/payload.hpp"

#include "backup/sodium.hpp"
#include "codec/base64.hpp"
#include "sql/row/nameless_file.hpp"

namespace ddb::bucket {

using backup::octets;

void Payload::clear() {
  memory_.clear();
  rest_.reset();
  size_ = 0;
  DDB_ASSERT(EVP_DigestInit(sha256_.get(), EVP_sha256()) == 1);
  MD5Init(&md5_);
}

Result<void> Payload::append(BytesView bytes) {
  constexpr size_t memory_bytes_max = 8 << 20;
  EVP_DigestUpdate(sha256_.get(), bytes.data(), bytes.size());
  MD5Update(&md5_, octets(bytes), bytes.size());
  size_ += bytes.size();
  const BytesView fitting = bytes.substr(0, memory_bytes_max - memory_.size());
  memory_ += fitting;
  if (fitting.size() == bytes.size()) return {};
  if (!rest_) {
    const auto descriptor = sql::open_nameless();
    if (!descriptor) return std::unexpected(descriptor.error());
    rest_.emplace(*descriptor, "a part of the upload in TMPDIR");
  }
  return rest_->write(bytes.substr(fitting.size()));
}

Result<Bytes> Payload::read(uint64_t offset, size_t bytes) {
  if (offset < memory_.size() || !rest_) return memory_.substr(offset, bytes);
  const auto moved = rest_->seek(offset - memory_.size());
  return moved ? rest_->read(bytes) : std::unexpected(moved.error());
}

std::string Payload::sha256_hex() const {
  const Digest copy{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  Bytes digest(32, '\0');
  DDB_ASSERT(EVP_MD_CTX_copy(copy.get(), sha256_.get()) == 1);
  EVP_DigestFinal(copy.get(), octets(digest), nullptr);
  return to_hex(digest);
}

std::string Payload::md5_base64() const {
  MD5_CTX copy = md5_;
  Bytes digest(MD5_DIGEST_LENGTH, '\0');
  MD5Final(octets(digest), &copy);
  return codec::to_base64(digest);
}

}  // namespace ddb::bucket
