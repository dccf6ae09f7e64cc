// Functions and operators of geometric values.
#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>

#include "pg/function/call.hpp"
#include "pg/type/geometry.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

constexpr double shape_tolerance = 1e-6;  // PostgreSQL's: what differs by less is equal

using Coordinates = std::vector<double>;

/// Of an argument that is no line. They are at least a point's. nullopt: the call has failed.
std::optional<Coordinates> coordinates_at(const Call& call, int i) {
  const std::string text = call.text(i);
  auto shape = Shape::of(text, text.starts_with('<') ? oid::circle : oid::path);
  if (shape) return std::move(shape->numbers);
  return call.fail(shape.error()), std::nullopt;
}

/// For bodies of one shape, or of two.
template <auto body>
void of_shapes(const Call& call) {
  const auto first = coordinates_at(call, 0);
  if constexpr (std::is_invocable_v<decltype(body), const Call&, const Coordinates&>) {
    if (first) body(call, *first);
  } else if (const auto second = first ? coordinates_at(call, 1) : std::nullopt) {
    body(call, *first, *second);
  }
}

void give_measure(const Call& call, double number) { std::isnan(number) ? call.give("NaN") : call.give_value(number); }
void give_point(const Call& call, double x, double y) { call.give(Shape{oid::point, {x, y}}.text()); }

/// A box's lower left corner on an axis, 0 or 1. A point is its own.
double lower_corner(const Coordinates& box, size_t axis) { return box[box.size() - 2 + axis]; }
double between_centers(const Coordinates& a, const Coordinates& b) { return std::hypot(a[0] - b[0], a[1] - b[1]); }

/// pg_coordinate(shape, place from 0)
void shape_coordinate(const Call& call, const Coordinates& shape) {
  if (const auto place = static_cast<size_t>(call.integer(1)); place < shape.size()) give_measure(call, shape[place]);
}

void shape_points(const Call& call, const Coordinates& shape) { call.give(std::ssize(shape) / 2); }

/// Of a circle or a box.
void shape_center(const Call& call, const Coordinates& shape) {
  if (shape.size() == 3) return give_point(call, shape[0], shape[1]);
  give_point(call, (shape[0] + lower_corner(shape, 0)) / 2, (shape[1] + lower_corner(shape, 1)) / 2);
}

void shape_area(const Call& call, const Coordinates& shape) {
  give_measure(call, shape.size() == 3 ? shape[2] * shape[2] * std::numbers::pi
                                       : (shape[0] - lower_corner(shape, 0)) * (shape[1] - lower_corner(shape, 1)));
}

void path_length(const Call& call, const Coordinates& path) {
  double length = 0;
  for (size_t i = call.text(0).starts_with('[') ? 2 : 0; i + 1 < path.size(); i += 2) {
    const size_t before = (i == 0 ? path.size() : i) - 2;
    length += std::hypot(path[i] - path[before], path[i + 1] - path[before + 1]);
  }
  give_measure(call, length);
}

/// pg_path_with(path, whether it is to be open)
void path_with_ends(const Call& call, const Coordinates& path) { call.give(Shape{oid::path, path, call.integer(1) != 0}.text()); }

void point_distance(const Call& call, const Coordinates& a, const Coordinates& b) { give_measure(call, between_centers(a, b)); }

/// pg_translated(point, by, 1 or -1)
void point_translated(const Call& call, const Coordinates& point, const Coordinates& by) {
  give_point(call, point[0] + call.real(2) * by[0], point[1] + call.real(2) * by[1]);
}

void same_shape(const Call& call, const Coordinates& a, const Coordinates& b) {
  const auto near = [](double x, double y) {
    return x == y || std::abs(x - y) <= shape_tolerance || (std::isnan(x) && std::isnan(y));
  };
  call.give(int64_t{std::ranges::equal(a, b, near)});
}

/// Of a box, or of a point, for which there is no tolerance.
void box_contains(const Call& call, const Coordinates& box, const Coordinates& inner) {
  const double tolerance = inner.size() > 2 ? shape_tolerance : 0;
  const auto on = [&](size_t axis) {
    return inner[axis] <= box[axis] + tolerance && lower_corner(box, axis) <= lower_corner(inner, axis) + tolerance;
  };
  call.give(int64_t{on(0) && on(1)});
}

void boxes_overlap(const Call& call, const Coordinates& a, const Coordinates& b) {
  const auto on = [&](size_t axis) {
    return lower_corner(a, axis) <= b[axis] + shape_tolerance && lower_corner(b, axis) <= a[axis] + shape_tolerance;
  };
  call.give(int64_t{on(0) && on(1)});
}

void circle_contains(const Call& call, const Coordinates& circle, const Coordinates& point) {
  call.give(int64_t{between_centers(circle, point) <= circle.back()});
}

void circles_overlap(const Call& call, const Coordinates& a, const Coordinates& b) {
  call.give(int64_t{between_centers(a, b) <= a.back() + b.back() + shape_tolerance});
}

/// It does if the point is on an edge, or the edges wind around it.
void polygon_contains(const Call& call, const Coordinates& polygon, const Coordinates& point) {
  int64_t windings = 0;
  for (size_t i = 0; i + 1 < polygon.size(); i += 2) {
    const size_t before = (i == 0 ? polygon.size() : i) - 2;
    const double x0 = polygon[before] - point[0], y0 = polygon[before + 1] - point[1];
    const double x1 = polygon[i] - point[0], y1 = polygon[i + 1] - point[1], side = x0 * y1 - x1 * y0;
    if (std::abs(side) <= shape_tolerance * std::min(1.0, std::hypot(x1 - x0, y1 - y0)) && x0 * x1 + y0 * y1 <= 0)
      return call.give(int64_t{1});
    if (y0 <= 0 && y1 > 0 && side > 0) ++windings;
    if (y0 > 0 && y1 <= 0 && side < 0) --windings;
  }
  call.give(int64_t{windings != 0});
}

constexpr std::array geometry_table{
    Function{"pg_coordinate", 2, strict<of_shapes<shape_coordinate>>},
    Function{"npoints", strict<of_shapes<shape_points>>},
    Function{"pg_center", strict<of_shapes<shape_center>>},
    Function{"pg_area", strict<of_shapes<shape_area>>},
    Function{"pg_path_length", strict<of_shapes<path_length>>},
    Function{"pg_path_with", 2, strict<of_shapes<path_with_ends>>},
    Function{"pg_distance", strict<of_shapes<point_distance>>},
    Function{"pg_translated", 3, strict<of_shapes<point_translated>>},
    Function{"pg_same_shape", strict<of_shapes<same_shape>>},
    Function{"pg_box_contains", strict<of_shapes<box_contains>>},
    Function{"pg_boxes_overlap", strict<of_shapes<boxes_overlap>>},
    Function{"pg_circle_contains", strict<of_shapes<circle_contains>>},
    Function{"pg_circles_overlap", strict<of_shapes<circles_overlap>>},
    Function{"pg_polygon_contains", strict<of_shapes<polygon_contains>>},
};

}  // namespace

std::span<const Function> geometry_functions() { return geometry_table; }

}  // namespace ddb::pg
