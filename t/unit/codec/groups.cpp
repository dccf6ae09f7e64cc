#include "codec/groups.hpp"

#include <doctest/doctest.h>

#include "base/below.hpp"
#include "env/random.hpp"

using namespace ddb;
using codec::Groups;
using codec::SelectTotal;
using codec::ValueView;

namespace {

const std::vector<codec::SelectAggregate> of_each_kind{{.total = SelectTotal::rows},
                                                       {.total = SelectTotal::count},
                                                       {.total = SelectTotal::sum},
                                                       {.total = SelectTotal::min},
                                                       {.total = SelectTotal::max, .collation = codec::Collation::nocase}};

void add_to(Groups& groups, std::span<const ValueView> by, const ValueView& number, const ValueView& any) {
  const size_t group = groups.find(by);
  groups.count(group, 0);
  for (size_t total = 1; total < of_each_kind.size(); ++total) groups.add(group, total, total == 2 ? number : any);
}

}  // namespace

TEST_CASE("the groups of pages, merged, are those of all rows") {
  const std::vector<ValueView> values{{},   int64_t{0}, int64_t{1}, 1.0, int64_t{-3},         0.0,
                                      -0.0, "",         "a",        "A", codec::BlobView{"a"}};
  Random random{1};
  const auto any = [&] { return values[random.below(values.size())]; };
  Groups whole{of_each_kind, 2};
  Groups page{of_each_kind, 2};
  Groups merged{of_each_kind, 2};
  for (int row = 1; row <= 2000; ++row) {
    const ValueView by[] = {any(), any()};
    const ValueView number = random.one_in(5) ? ValueView{} : ValueView{static_cast<int64_t>(random.below(100)) - 50};
    const ValueView value = any();
    add_to(whole, by, number, value);
    add_to(page, by, number, value);
    if (row % 250 != 0) continue;
    for (const auto& answer : page.take()) REQUIRE(merged.merge(answer));
  }
  CHECK(whole.size() == values.size() * values.size());
  CHECK(whole.take() == merged.take());
  CHECK(whole.size() + whole.bytes() == 0);
}

TEST_CASE("merged sums that might overflow say so, and answers of another shape are refused") {
  const auto answer = [](std::vector<ValueView> cells) {
    return env::KeyValue{codec::encode_row(0, {}), codec::encode_row(0, cells)};
  };
  const auto magnitude_after = [&](const ValueView& magnitude) {
    Groups groups{{{.total = SelectTotal::sum}}, 0};
    REQUIRE(groups.merge(answer({int64_t{1}, INT64_MAX - 1, INT64_MAX - 1})));
    REQUIRE(groups.merge(answer({int64_t{1}, int64_t{-1}, magnitude})));
    const auto rows = groups.take();
    codec::RowReader cells;
    REQUIRE(cells.open(rows.front().value));
    return to_owned(*cells.cell(2));
  };
  CHECK(magnitude_after(int64_t{1}) == codec::Value{INT64_MAX});
  for (const ValueView& magnitude : {ValueView{int64_t{2}}, ValueView{int64_t{-1}}, ValueView{}})
    CHECK(codec::is_null(magnitude_after(magnitude)));
  Groups groups{{{.total = SelectTotal::rows}}, 0};
  for (const auto& bad : {answer({}), answer({"1"}), answer({int64_t{1}, int64_t{1}}), env::KeyValue{"", ""}})
    CHECK(groups.merge(bad).error().code == Code::bad_data);
}

TEST_CASE("is_below orders as bytes do, whatever their lengths") {
  Random random{2};
  const auto any = [&] {
    Bytes bytes(random.below(12), 'a');
    if (!bytes.empty()) bytes[random.below(bytes.size())] = "\0ab\xff"[random.below(4)];
    return bytes;
  };
  for (int i = 0; i < 3000; ++i) {
    const Bytes a = any();
    const Bytes b = any();
    REQUIRE(is_below(a, b) == (a < b));
  }
}
