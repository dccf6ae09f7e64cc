// random() and nextval() for statements that are run twice: the same numbers both times.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/result.hpp"

namespace ddb::sql {

class RandomNumbers {
 public:
  /// What `draw` returns, a Result<int64_t>, kept from record() to repeat(), and given once more from there on.
  /// `source`: the id of a sequence. Each has its own numbers, because the second run makes calls that the first has not.
  template <class Draw>
  Result<int64_t> next(uint64_t source, const Draw& draw) {
    const auto kept = recording_ ? tapes_.end() : tapes_.find(source);
    if (kept != tapes_.end() && kept->second.given < kept->second.numbers.size()) return kept->second.numbers[kept->second.given++];
    const Result<int64_t> number = draw();
    if (recording_ && number) tapes_[source].numbers.push_back(*number);
    return number;
  }
  /// SQLite's own.
  int64_t next() {
    return *next(0, []() -> Result<int64_t> {
      int64_t number = 0;
      sqlite3_randomness(sizeof number, &number);
      return number;
    });
  }
  void record() {
    forget();
    recording_ = true;
  }
  void forget() {
    tapes_.clear();
    repeat();
  }
  void repeat() { recording_ = false; }

 private:
  struct Tape {
    std::vector<int64_t> numbers;
    size_t given = 0;
  };

  std::map<uint64_t, Tape> tapes_;  // by source
  bool recording_ = false;
};

}  // namespace ddb::sql
