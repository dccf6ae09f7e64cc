#include "sql/row/write_run.hpp"

namespace ddb::sql {

namespace {

constexpr size_t filter_keys_per_word = 5;    // one false positive in a hundred
constexpr size_t filter_words_max = 1 << 19;  // 4 MB; look-ups in a run of many millions of keys read it more often
constexpr size_t inline_value_bytes_max = 16 << 10;

/// Precedes each value in the file.
struct [[gnu::packed]] VersionHead {
  uint64_t sequence;
  uint64_t since;
  env::WriteKind kind;
  bool unchecked;
  bool is_blob;  // an extent follows instead of the value
};

}  // namespace

WriteRun::WriteRun(int level, size_t keys) : level_{level} {
  const size_t affordable = MemoryBudget::of_process().capacity() / 32 / sizeof(uint64_t);
  filter_.resize(std::min({keys / filter_keys_per_word, filter_words_max, affordable}) + 1);
  memory_.resize(filter_.size() * sizeof(uint64_t) + SpillFile::buffer_bytes);
}

Result<void> WriteRun::add(BytesView key, const BufferedWrite& write) {
  const bool is_blob = write.value.size() > inline_value_bytes_max;
  encoded_.clear();
  append_plain(encoded_, VersionHead{write.sequence, write.since.value, write.kind, write.unchecked, is_blob});
  if (is_blob) {
    const auto extent = file_.append_blob(write.value);
    if (!extent) return std::unexpected(extent.error());
    append_plain(encoded_, *extent);
  } else {
    encoded_ += write.value;
  }
  const uint64_t hash = hash_of(key);
  filter_[word_of(hash)] |= bits_of(hash);
  ++versions_;
  begin_ = std::min(begin_, write.sequence);
  end_ = std::max(end_, write.sequence + 1);
  if (write.unchecked) unchecked_end_ = std::max(unchecked_end_, write.sequence + 1);
  if (write.unchecked && write.kind == env::WriteKind::erase) erased_end_ = std::max(erased_end_, write.sequence + 1);
  return file_.append(key, encoded_);
}

uint64_t WriteRun::Cursor::sequence() const {
  BytesView encoded = at_.pair().value;
  return take_plain<VersionHead>(encoded).sequence;
}

void WriteRun::Cursor::read(BufferedWrite& write) const {
  BytesView encoded = at_.pair().value;
  const auto head = take_plain<VersionHead>(encoded);
  write.kind = head.kind;
  write.unchecked = head.unchecked;
  write.since = Timestamp{head.since};
  write.sequence = head.sequence;
  if (head.is_blob) file_->read_blob(take_plain<SpillFile::Extent>(encoded), write.value);
  else write.value = encoded;
}

void WriteRun::Cursor::skip_hidden() {
  while (valid() && sequence() >= end_) at_.next();
}

bool WriteRun::Cursor::find(BytesView wanted) {
  for (at_.seek(wanted); valid() && key() == wanted; at_.next())
    if (sequence() < end_) return true;
  return false;
}

void WriteRun::Cursor::seek(BytesView start) {
  at_.seek(start);
  skip_hidden();
}

void WriteRun::Cursor::seek_before(BytesView end) {
  at_.seek_before(end);
  while (valid() && sequence() >= end_) at_.previous();
  if (valid()) find(Bytes{key()});
}

void WriteRun::Cursor::next() {
  at_.next();
  skip_hidden();
}

}  // namespace ddb::sql
