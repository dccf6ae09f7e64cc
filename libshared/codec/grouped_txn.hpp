// The one boundary between the logical keys of table groups, which SQL uses, and their stored keys (GR6; codec/group_key.hpp).
#pragma once

#include <algorithm>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/group_scans.hpp"

namespace ddb::codec {

/// An env::KvTxn that also takes logical keys, and answers in the form that it was asked in. Errors have logical keys in their detail.
/// It derives from `Base` instead of wrapping it, so that other keys cost neither an allocation nor a second virtual call.
template <class Base>
class GroupedTxn final : public Base {
 public:
  using Base::Base;
  using Values = std::vector<std::optional<Bytes>>;

  Result<Values> get(std::span<const Bytes> keys) override { return logical(Base::get(stored(keys))); }
  Result<Values> get_columns(std::span<const Bytes> keys, const Bytes& select) override {
    return logical(Base::get_columns(stored(keys), select));
  }
  Result<Values> lock(std::span<const Bytes> keys, env::Lock how) override { return logical(Base::lock(stored(keys), how)); }
  Result<std::optional<Bytes>> get_for_update(const Bytes& key) override {
    return logical(Base::get_for_update(stored({&key, 1}).front()));
  }
  Result<std::optional<Bytes>> get_now(const Bytes& key) override { return logical(Base::get_now(stored({&key, 1}).front())); }
  void keep(std::span<const Bytes> keys, bool alone) override { Base::keep(stored(keys), alone); }

  Result<bool> get_together(std::span<env::KeyGroup> groups) override {
    for (env::KeyGroup& group : groups) std::ranges::for_each(group.keys, make_stored);
    auto read = Base::get_together(groups);
    for (env::KeyGroup& group : groups) std::ranges::for_each(group.keys, make_logical);
    return logical(std::move(read));
  }

  void prefetch(const std::vector<env::KeyGuess>& guesses) override {
    std::vector<env::KeyGuess> copies = guesses;
    std::ranges::for_each(copies, make_stored, &env::KeyGuess::key);
    Base::prefetch(copies);
  }

  Result<env::ScanPage> scan(const env::ScanRequest& request) override {
    return logical(member_of(request.span) ? scans_.scan(request) : Base::scan(request));
  }
  Result<env::BatchPage> read_batch(const env::BatchRequest& request) override {
    return logical(std::ranges::any_of(request.spans, is_logical, &env::KeySpan::start) ? scans_.read_batch(request)
                                                                                        : Base::read_batch(request));
  }
  void note_read(env::KeySpan span) override { member_of(span) ? scans_.note_read(span) : Base::note_read(std::move(span)); }
  void leave(const env::KeySpan& rest) override { Base::leave(scans_.resume(rest)); }

  Result<Timestamp> commit(std::vector<env::Write> writes) override {
    return logical(Base::commit(stored_writes(std::move(writes))));
  }
  std::function<Result<Timestamp>()> start_commit(std::vector<env::Write> writes) override {
    return [wait = Base::start_commit(stored_writes(std::move(writes)))] { return logical(wait()); };
  }

 private:
  static void make_stored(Bytes& key) {
    if (is_logical(key)) key = stored_key(key);
  }
  static void make_logical(Bytes& key) {
    if (is_stored_in_group(key)) key = logical_key(key);
  }

  /// Valid until the end of the caller's expression, as `copies` is.
  static std::span<const Bytes> stored(std::span<const Bytes> keys, std::vector<Bytes>&& copies = {}) {
    if (std::ranges::none_of(keys, is_logical)) return keys;
    copies.reserve(keys.size());
    for (const Bytes& key : keys) copies.push_back(stored_key(key));
    return copies;
  }

  static std::vector<env::Write> stored_writes(std::vector<env::Write> writes) {
    if (std::ranges::none_of(writes, is_logical, &env::Write::key)) return writes;
    std::ranges::for_each(writes, make_stored, &env::Write::key);
    std::ranges::sort(writes, {}, &env::Write::key);
    return writes;
  }

  template <class T>
  static Result<T> logical(Result<T> result) {
    if (!result) make_logical(result.error().detail);
    return result;
  }

  GroupScans scans_{*this};
};

}  // namespace ddb::codec
