// node:sqlite: adds a row to the database in argv[2], and prints what it finds.
const { DatabaseSync } = require("node:sqlite");
const db = new DatabaseSync(process.argv[2]);
require("node:assert").equal(db.prepare("PRAGMA foreign_keys").get().foreign_keys, 1);
db.function("shout", (text) => text.toUpperCase());
const { lastInsertRowid } = db.prepare("INSERT INTO visit (name) VALUES (:name)").run({ name: "builtin" });
console.log(db.prepare("SELECT shout(name) AS name FROM visit WHERE id = ?").get(lastInsertRowid).name);
db.close();
