#include "bench/tpcc_tables.hpp"

#include <fmt/core.h>

#include <numeric>
#include <string>
#include <string_view>
#include <utility>

#include "bench/random_text.hpp"

namespace ddb::bench::tpcc {

namespace {

constexpr std::string_view load_time = "2026-01-01 00:00:00+00", null_field = "\\N";
constexpr uint32_t first_payment_cents = 1000;  // of each customer

/// The rows of one table for one district. Items and stock have no district, and are cut into as many parts instead.
class Part {
 public:
  Part(const Scale& scale, uint64_t seed, uint64_t table, uint64_t part)
      : scale_{scale},
        seed_{Random{seed}.next() ^ Random{part}.next() >> 1},
        random_{Random{seed_ + table}.next()},
        warehouse_{static_cast<uint32_t>(part / districts + 1)},
        district_{static_cast<uint32_t>(part % districts + 1)} {}

  void items();
  void stock();
  void customers();
  void history();
  void orders();
  void new_orders();
  void order_lines();
  void district();
  void warehouse();

  std::string take() { return std::move(rows_); }

 private:
  /// Called with braces, which evaluate the fields in order: the seed gives the same rows with every compiler.
  struct Row {
    template <class... Fields>
    explicit Row(Part& part, const Fields&... fields) {
      ((part.rows_ += fmt::format("{}\t", fields)), ...);
      part.rows_.back() = '\n';
    }
  };

  uint32_t number(uint32_t low, uint32_t high) { return uniform(random_, low, high); }
  std::string text(uint32_t low, uint32_t high) { return random_text(random_, low, high); }
  std::string rate(uint32_t high) { return fmt::format("0.{:04}", number(0, high)); }
  std::string digits(uint32_t count);
  std::string address();
  std::string product_data();
  uint32_t first_item() const { return scale_.items * (district_ - 1) / districts + 1; }
  uint32_t last_item() const { return scale_.items * district_ / districts; }
  /// The same for orders and their lines.
  uint32_t line_count(uint32_t order) const { return 5 + static_cast<uint32_t>(Random{~seed_ + order}.below(11)); }

  Scale scale_;
  uint64_t seed_;  // of the district
  Random random_;
  uint32_t warehouse_;
  uint32_t district_;
  std::string rows_;
};

std::string Part::digits(uint32_t count) {
  std::string out(count, '0');
  for (char& digit : out) digit = static_cast<char>('0' + number(0, 9));
  return out;
}

/// Five fields: two streets, city, state and zip code.
std::string Part::address() {
  std::string out;
  for (int i = 0; i < 3; ++i) out += text(10, 20) + '\t';
  out += text(2, 2) + '\t';
  return out + digits(4) + "11111";
}

std::string Part::product_data() {
  constexpr std::string_view brand = "ORIGINAL";
  std::string data = text(26, 50);
  if (random_.one_in(10)) data.replace(random_.below(data.size() - brand.size() + 1), brand.size(), brand);
  return data;
}

void Part::items() {
  for (uint32_t item = first_item(); item <= last_item(); ++item)
    (void)Row{*this, item, number(1, 10'000), text(14, 24), money(number(100, 10'000)), product_data()};
}

void Part::stock() {
  for (uint32_t item = first_item(); item <= last_item(); ++item) {
    std::string notes = text(24, 24);  // a field for each district
    for (uint32_t i = 1; i < districts; ++i) notes += '\t' + text(24, 24);
    (void)Row{*this, warehouse_, item, number(10, 100), notes, 0, 0, 0, product_data()};
  }
}

void Part::customers() {
  const std::string paid = money(first_payment_cents);
  for (uint32_t id = 1; id <= scale_.customers; ++id) {
    const uint32_t name = id <= scale_.names() ? id - 1 : skewed(random_, 255, name_shift_of_load, 0, scale_.names() - 1);
    (void)Row{*this,
              warehouse_,
              district_,
              id,
              text(8, 16),
              "OE",
              last_name(name),
              address(),
              digits(16),
              load_time,
              random_.one_in(10) ? "BC" : "GC",
              "50000.00",
              rate(5000),
              '-' + paid,
              paid,
              1,
              0,
              text(300, 500)};
  }
}

void Part::history() {
  for (uint32_t id = 1; id <= scale_.customers; ++id)
    (void)Row{*this, warehouse_, district_, id, warehouse_, district_, load_time, money(first_payment_cents), text(12, 24)};
}

void Part::orders() {
  std::vector<uint32_t> buyers(scale_.customers);
  std::iota(buyers.begin(), buyers.end(), 1);
  for (size_t i = buyers.size(); i > 1; --i) std::swap(buyers[i - 1], buyers[random_.below(i)]);
  for (uint32_t id = 1; id <= scale_.customers; ++id) {
    const std::string carrier = id <= scale_.delivered() ? std::to_string(number(1, 10)) : std::string{null_field};
    (void)Row{*this, warehouse_, district_, id, buyers[id - 1], load_time, carrier, line_count(id), 1};
  }
}

void Part::new_orders() {
  for (uint32_t id = scale_.delivered() + 1; id <= scale_.customers; ++id) (void)Row{*this, warehouse_, district_, id};
}

void Part::order_lines() {
  for (uint32_t order = 1; order <= scale_.customers; ++order) {
    const bool delivered = order <= scale_.delivered();
    for (uint32_t line = 1; line <= line_count(order); ++line)
      (void)Row{*this,       warehouse_,
                district_,   order,
                line,        number(1, scale_.items),
                warehouse_,  delivered ? load_time : null_field,
                5,           money(delivered ? 0 : number(1, 999'999)),
                text(24, 24)};
  }
}

void Part::district() {
  (void)Row{*this,
            warehouse_,
            district_,
            text(6, 10),
            address(),
            rate(2000),
            money(first_payment_cents * scale_.customers),
            scale_.customers + 1};
}

void Part::warehouse() {
  if (district_ > 1) return;
  (void)Row{*this, warehouse_, text(6, 10), address(), rate(2000), money(first_payment_cents * scale_.customers * districts)};
}

struct Definition {
  const char* name;
  void (Part::*fill)();
  const char* columns;
  const char* index = "";
};

constexpr Definition definitions[] = {
    {"tpcc_item", &Part::items,
     "i_id int PRIMARY KEY, i_im_id int, i_name varchar(24), i_price numeric(5, 2), i_data varchar(50)"},
    {"tpcc_stock", &Part::stock,
     "s_w_id int, s_i_id int, s_quantity int, s_dist_01 char(24), s_dist_02 char(24), s_dist_03 char(24), s_dist_04 char(24), "
     "s_dist_05 char(24), s_dist_06 char(24), s_dist_07 char(24), s_dist_08 char(24), s_dist_09 char(24), s_dist_10 char(24), "
     "s_ytd int, s_order_cnt int, s_remote_cnt int, s_data varchar(50), PRIMARY KEY (s_w_id, s_i_id)"},
    {"tpcc_customer", &Part::customers,
     "c_w_id int, c_d_id int, c_id int, c_first varchar(16), c_middle char(2), c_last varchar(16), c_street_1 varchar(20), "
     "c_street_2 varchar(20), c_city varchar(20), c_state char(2), c_zip char(9), c_phone char(16), c_since timestamptz, "
     "c_credit char(2), c_credit_lim numeric(12, 2), c_discount numeric(4, 4), c_balance numeric(12, 2), "
     "c_ytd_payment numeric(12, 2), c_payment_cnt int, c_delivery_cnt int, c_data varchar(500), "
     "PRIMARY KEY (c_w_id, c_d_id, c_id)",
     "c_w_id, c_d_id, c_last, c_first"},
    {"tpcc_history", &Part::history,
     "h_c_w_id int, h_c_d_id int, h_c_id int, h_w_id int, h_d_id int, h_date timestamptz, h_amount numeric(6, 2), "
     "h_data varchar(24)"},
    {"tpcc_order", &Part::orders,
     "o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamptz, o_carrier_id int, o_ol_cnt int, o_all_local int, "
     "PRIMARY KEY (o_w_id, o_d_id, o_id)",
     "o_w_id, o_d_id, o_c_id, o_id"},
    {"tpcc_new_order", &Part::new_orders, "no_w_id int, no_d_id int, no_o_id int, PRIMARY KEY (no_w_id, no_d_id, no_o_id)"},
    {"tpcc_order_line", &Part::order_lines,
     "ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, ol_i_id int, ol_supply_w_id int, ol_delivery_d timestamptz, "
     "ol_quantity int, ol_amount numeric(6, 2), ol_dist_info char(24), PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number)"},
    {"tpcc_district", &Part::district,
     "d_w_id int, d_id int, d_name varchar(10), d_street_1 varchar(20), d_street_2 varchar(20), d_city varchar(20), "
     "d_state char(2), d_zip char(9), d_tax numeric(4, 4), d_ytd numeric(12, 2), d_next_o_id int, PRIMARY KEY (d_w_id, d_id)"},
    {"tpcc_warehouse", &Part::warehouse,
     "w_id int PRIMARY KEY, w_name varchar(10), w_street_1 varchar(20), w_street_2 varchar(20), w_city varchar(20), "
     "w_state char(2), w_zip char(9), w_tax numeric(4, 4), w_ytd numeric(12, 2)"},
};

}  // namespace

std::vector<TableSource> tables(const Scale& scale, uint64_t seed) {
  std::vector<TableSource> all;
  for (const Definition& table : definitions) {
    const auto rows = [scale, seed, number = all.size(), fill = table.fill](uint64_t part) {
      Part filled{scale, seed, number, part};
      (filled.*fill)();
      return filled.take();
    };
    const uint64_t warehouses = table.fill == &Part::items ? 1 : scale.warehouses;
    all.push_back(
        {.name = table.name, .columns = table.columns, .index = table.index, .parts = warehouses * districts, .rows = rows});
  }
  return all;
}

}  // namespace ddb::bench::tpcc
