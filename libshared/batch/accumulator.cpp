#include "batch/accumulator.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "batch/evaluator.hpp"
#include "batch/row_order.hpp"
#include "batch/vector_builder.hpp"
#include "batch/wide_decimal.hpp"

namespace ddb::batch {

namespace {

/// An upper bound of the sum of the magnitudes of a vector's integers.
double total_magnitude(const Vector& terms) {
  return terms.size * std::max(std::abs(static_cast<double>(terms.low)), std::abs(static_cast<double>(terms.high)));
}

class CountAccumulator final : public Accumulator {
 public:
  void resize(uint32_t groups) override { counts_.resize(groups); }

  Result<void> add(const Vector& /*terms*/, RowSpan ids) override {
    if (counts_.size() == 1) {
      counts_[0] += ids.size();
    } else {
      for (const uint32_t id : ids) ++counts_[id];
    }
    return {};
  }

  Result<void> merge(const Vector& subtotals, RowSpan ids) override {
    if (subtotals.type != Type::integer) return decline("a count is no integer");
    for (uint32_t row = 0; row < ids.size(); ++row) counts_[ids[row]] += static_cast<uint64_t>(subtotals.integers[row]);
    return {};
  }

  Result<Vector> results(uint32_t begin, uint32_t end) const override {
    VectorBuilder out;
    for (uint32_t id = begin; id < end; ++id) out.add_integer(static_cast<int64_t>(counts_[id]));
    return out.finish();
  }

  size_t memory_bytes() const override { return counts_.capacity() * sizeof(uint64_t); }

 private:
  std::vector<uint64_t> counts_;
};

/// SQLite adds each term to an integer and to a double. While all terms are small integers the two agree, so one is enough.
class NumberAccumulator final : public Accumulator {
 public:
  explicit NumberAccumulator(const Aggregate& aggregate)
      : function_{aggregate.function},
        compensated_{aggregate.compensated},
        expects_reals_{aggregate.expects_reals},
        any_order_{aggregate.any_order} {}

  void resize(uint32_t groups) override { sums_.resize(groups); }

  bool stays_exact(const Vector& terms) const override {
    return !expects_reals_ && floats_.empty() && magnitude_with(terms) < exact_max;
  }

  Result<void> add(const Vector& terms, RowSpan ids) override {
    if (const double bound = floats_.empty() ? magnitude_with(terms) : exact_max; bound < exact_max) {
      magnitude_ = bound;
      add_integers(terms.integers.get(), ids);
      return {};
    }
    while (floats_.size() < sums_.size()) {
      const Sum& sum = sums_[floats_.size()];
      floats_.push_back(
          {.sum = static_cast<double>(sum.integer), .exactness = sum.has_terms ? Exactness{magnitude_, 1, 2} : Exactness{}});
    }
    for (uint32_t row = 0; row < ids.size(); ++row) {
      const Cell term = terms.type == Type::real ? Cell::of_real(terms.reals[row]) : terms.cell(row);
      if (!is_number(term.type)) return decline("a term of a sum is no number");
      Sum& sum = sums_[ids[row]];
      add_number(term, sum, floats_[ids[row]]);
      if (!any_order_) continue;
      // Subtotals hide how large their terms were.
      const bool is_exact = floats_[ids[row]].exactness.add(term.real()) && expects_reals_;
      if (!is_exact && (sum.has_reals || function_ != AggregateFunction::sum)) return decline(depends_on_order);
    }
    return {};
  }

  Result<Vector> results(uint32_t begin, uint32_t end) const override {
    const bool keeps_integers = function_ == AggregateFunction::sum;
    VectorBuilder out;
    for (uint32_t id = begin; id < end; ++id) {
      const Sum& sum = sums_[id];
      const FloatSum floats = id < floats_.size() ? floats_[id] : FloatSum{.sum = static_cast<double>(sum.integer)};
      if (!std::isfinite(floats.sum + floats.error) || (keeps_integers && floats.integer_magnitude > safe_max))
        return decline("a sum overflows");
      if (!sum.has_terms && function_ != AggregateFunction::total) out.add(Cell{});
      else if (keeps_integers && !sum.has_reals) out.add_integer(sum.integer);
      else out.add(Cell::of_real(floats.sum + floats.error));
    }
    return out.finish();
  }

  size_t memory_bytes() const override { return sums_.capacity() * sizeof(Sum) + floats_.capacity() * sizeof(FloatSum); }

 private:
  static constexpr double exact_max = 0x1p52;
  static constexpr double safe_max = 0x1p62;  // the rest of an integer is for the terms within subtotals

  struct Sum {
    int64_t integer = 0;
    bool has_terms = false;
    bool has_reals = false;
  };
  /// Two terms commute. More add up without rounding if all are multiples of a power of two, and any sum has under 2^53 of these.
  struct Exactness {
    double magnitude = 0;
    double unit = HUGE_VAL;
    uint64_t terms = 0;

    /// False: the order of the terms so far may matter.
    bool add(double term) {
      if (term != 0 && std::isfinite(term)) {
        const int zeros = std::countr_zero(std::bit_cast<uint64_t>(term) | uint64_t{1} << 52);
        unit = std::min(unit, std::ldexp(1.0, std::ilogb(term) - 52 + zeros));
        magnitude += std::abs(term);
        ++terms;
      }
      return terms <= 2 || magnitude < unit * 0x1p53;
    }
  };
  struct FloatSum {
    double sum = 0;
    double error = 0;
    double integer_magnitude = 0;
    Exactness exactness{};

    /// Neumaier's variant of Kahan's summation.
    void add_compensated(double term) {
      const double next = sum + term;
      error += std::abs(sum) > std::abs(term) ? (sum - next) + term : (term - next) + sum;
      sum = next;
    }
  };

  double magnitude_with(Vector terms) const {
    if (terms.type != Type::integer) return exact_max;
    if (total_magnitude(terms) > 0x1p36) terms.find_bounds();  // loose bounds would soon use up exact_max
    return magnitude_ + total_magnitude(terms);
  }

  void add_integers(const int64_t* integers, RowSpan ids) {
    if (sums_.size() == 1) {
      sums_[0] = {std::reduce(integers, integers + ids.size(), sums_[0].integer), true};
      return;
    }
    for (size_t row = 0; row < ids.size(); ++row) {
      Sum& sum = sums_[ids[row]];
      sum.integer += integers[row];
      sum.has_terms = true;
    }
  }

  void add_number(const Cell& term, Sum& sum, FloatSum& floats) const {
    sum.has_terms = true;
    sum.has_reals |= term.type == Type::real;
    if (term.type == Type::integer) {
      sum.integer = static_cast<int64_t>(static_cast<uint64_t>(sum.integer) + static_cast<uint64_t>(term.number));
      floats.integer_magnitude += std::abs(term.real());
    }
    if (!compensated_) {
      floats.sum += term.real();
    } else if (term.type == Type::integer && std::abs(term.real()) >= exact_max) {
      const int64_t rest = term.number % 16384;  // both parts fit a double
      floats.add_compensated(static_cast<double>(term.number - rest));
      floats.add_compensated(static_cast<double>(rest));
    } else {
      floats.add_compensated(term.real());
    }
  }

  AggregateFunction function_;
  bool compensated_;
  bool expects_reals_;
  bool any_order_;
  double magnitude_ = 0;  // of all terms of add_integers()
  std::vector<Sum> sums_;
  std::vector<FloatSum> floats_;  // empty while the integers are enough
};

/// Each group's sum has the largest scale of the vectors that it has met, so nearly all terms are added as they are.
class DecimalAccumulator final : public Accumulator {
 public:
  explicit DecimalAccumulator(bool takes_only_integers) : takes_only_integers_{takes_only_integers} {}

  void resize(uint32_t groups) override { sums_.resize(groups); }

  Result<void> add(const Vector& terms, RowSpan ids) override {
    if (takes_only_integers_ && terms.type != Type::integer)
      for (uint32_t row = 0; row < terms.size; ++row)
        if (terms.cell(row).type != Type::integer) return decline("a term of a sum is no integer");
    return merge(terms, ids);
  }

  Result<void> merge(const Vector& terms, RowSpan ids) override {
    if (terms.integers && !is_moment(terms.type) ? add_units(terms, ids) : add_cells(terms, ids)) return {};
    return decline("a term of a sum is no number, or has too many digits");
  }

  Result<Vector> results(uint32_t begin, uint32_t end) const override {
    VectorBuilder out;
    std::string storage;
    for (const Sum& sum : std::span{sums_}.subspan(begin, end - begin)) {
      const auto value = sum.shown < 0 ? std::nullopt : WideDecimal{sum.units, sum.scale}.truncated(sum.shown);
      if (!value && sum.shown >= 0) return decline("a sum overflows");
      out.add(value ? value->cell(storage) : Cell{});
    }
    return out.finish();
  }

  size_t memory_bytes() const override { return sums_.capacity() * sizeof(Sum); }

 private:
  struct Sum {
    WideDecimal::Units units = 0;  // has room for 2^63 unchecked terms beyond a WideDecimal
    int scale = 0;
    int shown = -1;  // the largest scale that a term has shown; -1 without terms

    bool add(const WideDecimal& term, int term_shown) {
      const auto next = shown < 0 ? term
                        : scale == term.scale && term.units == static_cast<int64_t>(term.units)
                            ? WideDecimal{units + term.units, scale}
                            : term.plus({units, scale});
      if (next) *this = {next->units, next->scale, std::max(shown, term_shown)};
      return next.has_value();
    }
  };

  bool add_cells(const Vector& terms, RowSpan ids) {
    for (uint32_t row = 0; row < terms.size; ++row) {
      const auto term = WideDecimal::of(terms.cell(row));
      if (!term || !sums_[ids[row]].add(*term, term->scale)) return false;
    }
    return true;
  }

  bool add_units(const Vector& terms, RowSpan ids) {
    const int64_t* const units = terms.integers.get();
    const int scale = terms.scale;
    const std::span<Sum> sums{sums_};
    for (uint32_t row = 0; row < ids.size(); ++row) {
      Sum& sum = sums[ids[row]];
      if (sum.scale != scale || sum.shown != scale) [[unlikely]] {
        if (!sum.add({units[row], scale}, scale_shown_by(terms, row))) return false;
      } else if (sums.size() == 1) {
        sum.units = std::accumulate(units + row, units + ids.size(), sum.units);
        break;
      } else {
        sum.units += units[row];
      }
    }
    return true;
  }

  static int scale_shown_by(const Vector& terms, uint32_t row) {
    int scale = terms.scales ? terms.scales[row] : terms.scale;
    if (terms.type == Type::fixed)
      for (int64_t units = terms.integers[row]; scale > 0 && units % 10 == 0; units /= 10) --scale;
    return scale;
  }

  bool takes_only_integers_;
  std::vector<Sum> sums_;
};

/// Finds each group's best row within a vector, and decodes only that.
class ExtremeAccumulator final : public Accumulator {
 public:
  explicit ExtremeAccumulator(const Aggregate& aggregate)
      : better_{aggregate.function == AggregateFunction::min ? -1 : 1},
        collation_{aggregate.collation},
        any_order_{aggregate.any_order} {}

  void resize(uint32_t groups) override {
    extremes_.resize(groups);
    best_rows_.resize(groups, no_row);
  }

  Result<void> add(const Vector& terms, RowSpan ids) override {
    const RowOrder order{terms, collation_};
    Rows met;
    for (uint32_t row = 0; row < ids.size(); ++row) {
      uint32_t& best = best_rows_[ids[row]];
      if (best == no_row) met.push_back(ids[row]);
      if (best == no_row || order(row, best) == better_) best = row;
    }
    if (any_order_ && (!terms.integers || terms.scales))
      for (uint32_t row = 0; row < ids.size(); ++row)
        if (const uint32_t best = best_rows_[ids[row]]; order(row, best) == 0 && terms.cell(row) != terms.cell(best))
          return decline(depends_on_order);
    for (const uint32_t id : met) {
      const Cell term = terms.cell(std::exchange(best_rows_[id], no_row));
      Extreme& extreme = extremes_[id];
      const int sign = extreme.type == Type::null ? better_ : compare(term, extreme.cell(), collation_);
      if (sign == 0 && any_order_ && term.parsed() != extreme.cell().parsed()) return decline(depends_on_order);
      if (sign != better_) continue;
      text_bytes_ += term.bytes.size() - extreme.bytes.size();
      extreme = {term.type, term.scale, term.number, Bytes{term.bytes}};
    }
    return {};
  }

  Result<Vector> results(uint32_t begin, uint32_t end) const override {
    VectorBuilder out;
    for (uint32_t id = begin; id < end; ++id) out.add(extremes_[id].cell());
    return out.finish();
  }

  size_t memory_bytes() const override { return extremes_.capacity() * (sizeof(Extreme) + sizeof(uint32_t)) + text_bytes_; }

 private:
  struct Extreme {
    Type type = Type::null;
    uint8_t scale = 0;
    int64_t number = 0;
    Bytes bytes{};

    Cell cell() const { return {type, scale, number, bytes}; }
  };

  int better_;  // the result of comparing a value with one that it replaces
  codec::Collation collation_;
  bool any_order_;
  std::vector<Extreme> extremes_;
  Rows best_rows_;  // no_row between calls
  size_t text_bytes_ = 0;
};

}  // namespace

std::unique_ptr<Accumulator> Accumulator::of(const Aggregate& aggregate) {
  using enum AggregateFunction;
  switch (aggregate.function) {
    case count_rows:
    case count: return std::make_unique<CountAccumulator>();
    case sum:
    case total:
    case real_sum: return std::make_unique<NumberAccumulator>(aggregate);
    case integer_sum:
    case decimal_sum: return std::make_unique<DecimalAccumulator>(aggregate.function == integer_sum);
    case min:
    case max: return std::make_unique<ExtremeAccumulator>(aggregate);
    case first:
    case sole: break;
  }
  return nullptr;
}

}  // namespace ddb::batch
