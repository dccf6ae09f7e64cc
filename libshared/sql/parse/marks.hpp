// The comments by which stored definitions say what SQLite's grammar cannot. All are a stored format, and no other file spells one
// (t/0002-layers.t). A name that ends in _begin is followed by a text and `mark_end`.
#pragma once

#include <string>
#include <string_view>

namespace ddb::sql {

constexpr std::string_view mark_end = " */";

// Of tables and columns.
constexpr std::string_view comment_begin = "/* comment: ";  // COMMENT ON, also of an index
constexpr std::string_view domain_begin = "/* domain ";     // before the type of a column
constexpr std::string_view expiry_begin = "/* ddb expire after ";
constexpr std::string_view default_source_begin = " /* default: ";  // a DEFAULT in PostgreSQL's words
constexpr std::string_view identity_always_mark = " /* identity always */", identity_by_default_mark = " /* identity */";
constexpr std::string_view sequence_cache_begin = " /* cache ", sequence_bytes_begin = " /* bytes ";

// Of constraints, indexes and their expressions.
/// SQLite reads MATCH FULL and ignores it. With this comment it holds: the columns of a child's key are all NULL, or none is.
constexpr std::string_view full_match = " MATCH /* enforced */ FULL";
/// Behind the columns of CREATE INDEX.
constexpr std::string_view deferred_mark = " /* unique when committed */";
/// Behind that mark: each statement keeps it, unless the transaction asks otherwise.
constexpr std::string_view immediate_mark = " /* or by each statement */";
/// Begins a comment within a stored expression, which has the expression in PostgreSQL's words (pg/define/expression_words.hpp).
constexpr std::string_view postgres_words_mark = "/* pg: ";
/// Within the text of an index that is a UNIQUE constraint to PostgreSQL's clients, who may have given it any name.
constexpr std::string_view constraint_mark = " /* constraint */";
/// Within a unique index that is none, though it is called as one. Earlier releases told constraints by their names alone.
constexpr std::string_view no_constraint_mark = " /* index */";
/// Within a stored condition that lists the labels of an enumeration up to some place in their order.
constexpr std::string_view label_order_mark = "/* in order */";
constexpr std::string_view equal_nulls_mark = " /* nulls not distinct */";
/// A foreign key that was added as NOT VALID holds for rows that are written since, and the others were not looked at. It has a mark behind its
/// first parenthesis: FOREIGN KEY (/* not valid */ a). A CHECK may have the mark too, but its rows are looked at all the same: one that
/// violates it could not be paged into a stage, and so never be changed.
constexpr std::string_view not_valid_mark = "(/* not valid */ ";
constexpr std::string_view exclusion_begin = " /* excludes: ";
constexpr std::string_view index_options_begin = " /* declared: ";

// Of partitions.
constexpr std::string_view partition_condition_mark = " /* partition */)";  // closes the condition for its rows
constexpr std::string_view partition_key_check = "(/* foreign key */ 1)";   // a CHECK that stands for its foreign key

// Of views and triggers.
constexpr std::string_view view_source_begin = "/* query: ";
constexpr std::string_view view_binding_begin = "/* bound: ";
constexpr std::string_view trigger_source_begin = "BEGIN /* ";
/// In the view that holds a function: the function runs with its owner's rights. Releases that ignore SECURITY DEFINER and OWNER TO
/// write no such mark, so their functions do not get these rights.
constexpr std::string_view definer_mark = "/* as owner */ ";

/// Any text in a form that neither ends a comment nor begins another one.
std::string escaped_for_mark(std::string_view text);
/// The text that escaped_for_mark() was given.
std::string unescaped_from_mark(std::string_view escaped);

}  // namespace ddb::sql
