// The descriptor that a schema object keeps of its own stored text.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

namespace ddb::sql {

/// Copies share the descriptor, so a new version of a schema decodes only the objects that have changed.
/// Several threads may read it while nobody changes the text. It takes no part in comparisons.
template <class Descriptor>
class Decoded {
 public:
  Decoded() = default;
  Decoded(const Decoded& other) noexcept : entry_{other.entry_.load()} {}
  Decoded& operator=(const Decoded& other) noexcept {
    if (this != &other) entry_ = other.entry_.load();
    return *this;
  }
  ~Decoded() = default;

  /// Calls `decode()` unless the last call had the same text. The result is valid until the object changes or ends.
  template <class Decode>
  const Descriptor& of(std::string_view text, const Decode& decode) const {
    std::shared_ptr<const Entry> known = entry_.load();
    if (known != nullptr && known->text == text) return known->descriptor;
    const auto fresh = std::make_shared<const Entry>(Entry{std::string{text}, decode()});
    // Another thread may have been faster, and be using its result.
    return (entry_.compare_exchange_strong(known, fresh) ? fresh : known)->descriptor;
  }

  bool operator==(const Decoded&) const { return true; }

 private:
  struct Entry {
    std::string text;
    Descriptor descriptor;
  };
  mutable std::atomic<std::shared_ptr<const Entry>> entry_;
};

}  // namespace ddb::sql
