// A cursor over memtables and layers as one table: of equal keys, the newest source's entry counts (LS1).
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "env/state.hpp"
#include "runs/erased_spans.hpp"
#include "runs/reader.hpp"

namespace ddb::runs {

/// When a source fails, the cursor is invalid until its next seek, and status() tells why (LS7).
class MergeCursor final : public env::Cursor {
 public:
  struct Options {
    Bytes end{};                    // as for env::State::cursor()
    bool shows_tombstones = false;  // otherwise it passes them
    std::function<void(const Error&)> failed{};
  };

  explicit MergeCursor(Options options) : options_{std::move(options)} {}
  MergeCursor(const MergeCursor&) = delete;
  MergeCursor& operator=(const MergeCursor&) = delete;

  /// Sources are added newest first, before the first seek. `reader` and `layers` outlive the cursor.
  void add(std::unique_ptr<Source> source);
  void add(Reader& reader, std::span<const Layer> layers);
  /// Hides these spans in the sources that are added from now on. They outlive the cursor.
  void hide(const ErasedSpans& spans);

  bool seek(BytesView key) override;
  bool seek_before(BytesView key) override;
  bool seek_version(BytesView key) override;
  bool seek_newer(BytesView key, uint64_t timestamp) override;
  /// Goes to the row with exactly this key. False: there is none.
  bool find(BytesView key);
  bool next() override;
  bool prev() override;
  bool valid() const override { return !order_.empty(); }
  BytesView key() const override { return entry().key; }
  BytesView value() const override { return entry().value; }

  const Entry& entry() const { return valid() ? order_.front().source->entry() : no_entry; }
  /// The number of the source that the entry is from, in the order of add().
  size_t source() const { return order_.front().age; }
  /// Of the moves since the last seek, and of that seek.
  const Result<void>& status() const { return status_; }
  /// Of all entries that it has ever stepped over, hidden ones included.
  uint64_t passed_bytes() const { return passed_bytes_; }

 private:
  /// Where the sources stand: each at its first key at or above the cursor's, or at its last one at or below. After a
  /// lookup as for `forward`, but some were left out.
  enum class Mode : uint8_t { forward, backward, lookup };
  struct Ranked {
    Source* source;
    size_t age;
  };

  static constexpr Entry no_entry{};

  BytesView begin(Mode mode, BytesView key);
  void enlist(size_t age);
  bool precedes(const Ranked& a, const Ranked& b) const;
  void sink(size_t rank);
  void advance(size_t rank);
  void step();
  void note_error(Source& source);
  bool settle();
  bool stop();

  const Options options_;
  std::vector<std::unique_ptr<Source>> sources_;
  std::vector<const ErasedSpans*> hidden_;
  std::vector<Ranked> order_;  // the valid sources, by key in the cursor's direction, and then by age
  Mode mode_ = Mode::forward;
  Bytes sought_;
  Result<void> status_;
  uint64_t passed_bytes_ = 0;
  uint64_t scan_from_ = 0;  // the value of passed_bytes_ at which this walk counts as a scan
};

}  // namespace ddb::runs
