// Rewrites a store's state without its damaged pages, because LMDB cannot free a page that it cannot read.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "lmdb/environment.hpp"

namespace ddb::lmdb {

class Mending {
 public:
  /// Reads all that is sound in a store that no process uses, and copies it beside. The store stays as it is until take_place().
  /// bad_data: nothing can be made of it. store_full: the copy takes as much space as the state.
  static Result<Mending> copy(const std::string& directory);

  /// False: every page is what was written there.
  bool damaged() const { return *damaged_; }
  /// What is missing in the copy.
  const std::vector<env::TableSpan>& lost() const { return lost_; }
  const Environment& state() const { return *state_; }  // the copy, to be written to

  void discard();  // the copy
  /// The copy is the store's state from here on, and the old one is gone; or, after a crash, all is as before.
  Result<void> take_place();

 private:
  explicit Mending(std::string directory) : directory_{std::move(directory)} {}
  std::string draft() const { return directory_ + "/mended"; }
  Result<void> write();

  std::string directory_;
  std::unique_ptr<bool> damaged_ = std::make_unique<bool>(false);
  std::vector<env::TableSpan> lost_;
  std::unique_ptr<Environment> state_;
};

}  // namespace ddb::lmdb
