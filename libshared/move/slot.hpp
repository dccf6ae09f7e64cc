// What a move makes in PostgreSQL: a publication and a replication slot, which both have the move's name.
#pragma once

#include <span>
#include <thread>

#include "move/connection.hpp"
#include "move/event.hpp"

namespace ddb::move {

/// "ddb_move_" and 16 random hexadecimal digits.
std::string new_name();

/// The names of the moves that have a slot or a publication in the database.
std::vector<std::string> read_move_names(Connection& postgres);
/// Throws refused if the database has the publication or slot of a move with another name.
void expect_no_other_move(Connection& postgres, const std::string& name);
/// Creates the publication, or restores what it has lost. Throws refused, and changes nothing, if a table cannot be published (MV6).
void publish(Connection& postgres, const std::string& name, std::span<const Table> tables, const Selection& selection);
/// Removes the tables that have lost their replica identity from the publication, so that PostgreSQL updates them again. Throws refused if
/// there were any.
void withdraw_unidentified(Connection& postgres, const std::string& name);
/// Creates the slot unless it exists, and returns its position. Waits for open transactions.
Position create_slot(Connection& postgres, const std::string& name);
/// Throws unless the slot still has all changes from `position` on. Returns the position from which it has them.
Position expect_slot(Connection& postgres, const std::string& name, Position position);
/// Drops the slot and the publication of this name, or with an empty one those of all moves of the database. Returns what it has dropped.
std::vector<std::string> drop_slots(Connection& postgres, const std::string& name);

/// The changes from `position` on, by a connection of its own. `tables` must outlive it.
std::unique_ptr<EventSource> stream_slot(const std::string& server, const std::string& name, Position position,
                                         std::span<const Table> tables);

/// The last transaction that the slot has between its own position `from` and `end`, which its WAL must have passed; without one, zeros.
/// The slot stays where it is.
Begin last_in_slot(const std::string& server, const std::string& name, Position from, Position end);

/// Begins a transaction on each of `readers`, all with one new snapshot of `tables`, and returns its exact position.
/// Waits for open transactions, and takes a second slot meanwhile.
Position begin_snapshot(const std::string& server, std::span<Connection> readers, std::span<const Table> tables);

/// Starts a thread that warns when the slot keeps `megabytes` of WAL, and whenever that has doubled.
std::jthread watch_slot(std::string server, uint64_t megabytes, Note note);

}  // namespace ddb::move
