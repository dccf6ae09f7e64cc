// A statement as PostgreSQL's own grammar reads it (libpg_query). Nodes and their members have the names of PostgreSQL 15's parsenodes.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"

namespace ddb::pg {

/// A node, a list, or a value such as a name. What a statement does not say is an absent node, which has no type, text or items.
/// It lives as long as its tree.
class Node {
 public:
  explicit operator bool() const { return present_; }
  /// "SelectStmt", "A_Expr"; "List"; "String", "Integer". Empty for a member that can have only one type, such as `alias`.
  std::string_view type() const { return type_; }
  bool is(std::string_view type) const { return type_ == type; }

  /// Asking for a member marks it as read: see unread().
  const Node& operator[](std::string_view member) const;
  /// A member, without marking it as read.
  const Node& peek(std::string_view member) const;
  /// Of a name, a number, "true", or the value of an enumeration: "JOIN_LEFT".
  std::string_view text() const { return text_; }
  /// Zero if it is absent.
  int64_t number() const;
  /// In bytes from the start of the statement; npos: the node has none.
  size_t offset() const;

  /// Of a list.
  size_t size() const { return children_.size(); }
  const Node& at(size_t i) const;
  const Node& back() const { return at(size() - 1); }
  auto begin() const { return children_.begin(); }
  auto end() const { return children_.end(); }

  /// The name of the first member, at any depth, that nobody has asked for; empty: there is none. So a reader can refuse a clause that it
  /// does not know, instead of ignoring it.
  std::string_view unread() const;
  /// Marks everything below as read.
  void skip() const;
  /// The member that this is; empty for an item of a list.
  std::string_view member() const { return member_; }

 private:
  friend class TreeReader;
  std::string_view member_;
  std::string_view type_;
  std::string_view text_;
  std::span<const Node> children_;
  bool present_ = false;
  mutable bool read_ = false;
};

/// The nodes at and below `root` that have this member, parents first. Nothing is marked as read.
std::vector<const Node*> nodes_with(const Node& root, std::string_view member);

/// One statement. Names longer than PostgreSQL's 63 bytes stay whole. Any thread may parse.
class Tree {
 public:
  static constexpr size_t tokens_max = 1'000'000;  // a tree takes up to 500 bytes for each
  static constexpr size_t depth_max = 1'200;       // of nodes and lists within each other

  /// 42601 and others, in PostgreSQL's words and with their place; 42601 also if there is not exactly one statement. 54001: it is beyond a limit.
  static SqlResult<Tree> of(std::string_view statement);

  Tree(Tree&&) noexcept;
  Tree& operator=(Tree&&) noexcept;
  ~Tree();

  const Node& root() const { return *root_; }

 private:
  friend class TreeReader;
  struct Memory;
  Tree();
  std::unique_ptr<Memory> memory_;
  const Node* root_ = nullptr;
};

}  // namespace ddb::pg
