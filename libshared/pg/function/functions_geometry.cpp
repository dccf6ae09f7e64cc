// Functions and operators of geometric values.
#include <algorithm>
#include <cmath>
#include <numbers>

#include "pg/function/call.hpp"
#include "pg/type/geometry.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

/// Of an argument that is no line. They are at least a point's.
using Coordinates = std::vector<double>;
static bool read_argument(const Call& call, int i, Coordinates& out) {
  Shape shape{};
  if (!call.take(Shape::of(call.bytes(i), call.bytes(i).starts_with('<') ? oid::circle : oid::path), shape)) return false;
  return out = std::move(shape.numbers), true;
}

namespace {

constexpr double shape_tolerance = 1e-6;  // PostgreSQL's: what differs by less is equal

/// A box's lower left corner on an axis, 0 or 1. A point is its own.
double lower_corner(const Coordinates& box, size_t axis) { return box[box.size() - 2 + axis]; }
double between_centers(const Coordinates& a, const Coordinates& b) { return std::hypot(a[0] - b[0], a[1] - b[1]); }

std::optional<double> shape_coordinate(const Coordinates& shape, size_t place) {
  return place < shape.size() ? std::optional{shape[place]} : std::nullopt;
}

size_t shape_points(const Coordinates& shape) { return shape.size() / 2; }

/// Of a circle or a box.
Shape shape_center(const Coordinates& shape) {
  if (shape.size() == 3) return {oid::point, {shape[0], shape[1]}};
  return {oid::point, {(shape[0] + lower_corner(shape, 0)) / 2, (shape[1] + lower_corner(shape, 1)) / 2}};
}

double shape_area(const Coordinates& shape) {
  if (shape.size() == 3) return shape[2] * shape[2] * std::numbers::pi;
  return (shape[0] - lower_corner(shape, 0)) * (shape[1] - lower_corner(shape, 1));
}

double path_length(const Call& call, const Coordinates& path) {
  double length = 0;
  for (size_t i = call.text(0).starts_with('[') ? 2 : 0; i + 1 < path.size(); i += 2) {
    const size_t before = (i == 0 ? path.size() : i) - 2;
    length += std::hypot(path[i] - path[before], path[i + 1] - path[before + 1]);
  }
  return length;
}

Shape path_with_ends(const Coordinates& path, bool open) { return {oid::path, path, open}; }

Shape point_translated(const Coordinates& point, const Coordinates& by, double sign) {
  return {oid::point, {point[0] + sign * by[0], point[1] + sign * by[1]}};
}

bool same_shape(const Coordinates& a, const Coordinates& b) {
  const auto near = [](double x, double y) {
    return x == y || std::abs(x - y) <= shape_tolerance || (std::isnan(x) && std::isnan(y));
  };
  return std::ranges::equal(a, b, near);
}

/// Of a box, or of a point, for which there is no tolerance.
bool box_contains(const Coordinates& box, const Coordinates& inner) {
  const double tolerance = inner.size() > 2 ? shape_tolerance : 0;
  const auto on = [&](size_t axis) {
    return inner[axis] <= box[axis] + tolerance && lower_corner(box, axis) <= lower_corner(inner, axis) + tolerance;
  };
  return on(0) && on(1);
}

bool boxes_overlap(const Coordinates& a, const Coordinates& b) {
  const auto on = [&](size_t axis) {
    return lower_corner(a, axis) <= b[axis] + shape_tolerance && lower_corner(b, axis) <= a[axis] + shape_tolerance;
  };
  return on(0) && on(1);
}

bool circle_contains(const Coordinates& circle, const Coordinates& at) { return between_centers(circle, at) <= circle.back(); }

bool circles_overlap(const Coordinates& a, const Coordinates& b) {
  return between_centers(a, b) <= a.back() + b.back() + shape_tolerance;
}

/// It does if the point is on an edge, or the edges wind around it.
bool polygon_contains(const Coordinates& polygon, const Coordinates& point) {
  int64_t windings = 0;
  for (size_t i = 0; i + 1 < polygon.size(); i += 2) {
    const size_t before = (i == 0 ? polygon.size() : i) - 2;
    const double x0 = polygon[before] - point[0], y0 = polygon[before + 1] - point[1];
    const double x1 = polygon[i] - point[0], y1 = polygon[i + 1] - point[1], side = x0 * y1 - x1 * y0;
    if (std::abs(side) <= shape_tolerance * std::min(1.0, std::hypot(x1 - x0, y1 - y0)) && x0 * x1 + y0 * y1 <= 0) return true;
    if (y0 <= 0 && y1 > 0 && side > 0) ++windings;
    if (y0 > 0 && y1 <= 0 && side < 0) --windings;
  }
  return windings != 0;
}

}  // namespace

constinit const FunctionList geometry_functions{
    Function{"pg_coordinate", 2, strict<shape_coordinate>},
    Function{"npoints", strict<shape_points>},
    Function{"pg_center", strict<shape_center>},
    Function{"pg_area", strict<shape_area>},
    Function{"pg_path_length", strict<path_length>},
    Function{"pg_path_with", 2, strict<path_with_ends>},
    Function{"pg_distance", strict<between_centers>},
    Function{"pg_translated", 3, strict<point_translated>},
    Function{"pg_same_shape", strict<same_shape>},
    Function{"pg_box_contains", strict<box_contains>},
    Function{"pg_boxes_overlap", strict<boxes_overlap>},
    Function{"pg_circle_contains", strict<circle_contains>},
    Function{"pg_circles_overlap", strict<circles_overlap>},
    Function{"pg_polygon_contains", strict<polygon_contains>},
};

}  // namespace ddb::pg
