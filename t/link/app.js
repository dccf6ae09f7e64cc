// better-sqlite3: adds a row to the database in argv[2], and prints what it finds.
const db = require("better-sqlite3")(process.argv[2]);
db.pragma("journal_mode = WAL");
require("node:assert").equal(db.pragma("foreign_keys", { simple: true }), 1);
db.function("shout", (text) => text.toUpperCase());
const insert = db.prepare("INSERT INTO visit (name) VALUES (:name)");
const { lastInsertRowid } = db.transaction(() => insert.run({ name: "node" })).immediate();
console.log(db.prepare("SELECT shout(name) FROM visit WHERE id = ?").pluck().get(lastInsertRowid));
db.close();
