// libSQL's own clients and Drizzle, on the gateway at the URL in argv[2]. NODE_PATH says where they are.
import assert from "node:assert/strict";
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const { createClient } = require("@libsql/client/http");
const hrana = require("@libsql/hrana-client");
const { eq, sql } = require("drizzle-orm");
const { drizzle } = require("drizzle-orm/libsql/http");
const { blob, integer, sqliteTable, text } = require("drizzle-orm/sqlite-core");

const url = process.argv[2];
const client = createClient({ url, intMode: "bigint" });
const one = async (query, from = client) => (await from.execute(query)).rows[0][0];

for (const value of [null, -(2n ** 63n), 0.1, 1e300, "", "a\0é😀\n", new Uint8Array([0, 255, 1, 2]).buffer])
  assert.deepEqual(await one({ sql: "SELECT ?", args: [value] }), value);
assert.equal(await one("SELECT -1e999"), -Infinity);
assert.equal(await one({ sql: "SELECT :a + @b + $c", args: { a: 1n, "@b": 2n, c: 4n } }), 7n);

await client.executeMultiple("CREATE TABLE account (id INTEGER PRIMARY KEY, n INTEGER CHECK (n >= 0)); -- a comment");
const inserted = await client.execute("INSERT INTO account (n) VALUES (0) RETURNING id");
assert.deepEqual([inserted.rowsAffected, inserted.lastInsertRowid], [1, inserted.rows[0].id]);
await assert.rejects(client.batch(["UPDATE account SET n = 5", "UPDATE account SET n = -1"], "write"), {
  code: "SQLITE_CONSTRAINT",
});
await assert.rejects(client.batch(["DELETE FROM account"], "read"), { code: "SQLITE_READONLY" });
assert.equal(await one("SELECT n FROM account"), 0n);

// HR1: none of these meets a conflict.
const increment = async () => {
  const transaction = await client.transaction("write");
  await transaction.execute("UPDATE account SET n = " + ((await one("SELECT n FROM account", transaction)) + 1n));
  await transaction.commit();
};
await Promise.all(Array.from({ length: 30 }, increment));
assert.equal(await one("SELECT n FROM account"), 30n);

await client.migrate([
  "CREATE TABLE new_account (id INTEGER PRIMARY KEY, n INTEGER NOT NULL, picture BLOB, tags TEXT)",
  "INSERT INTO new_account (id, n) SELECT * FROM account",
  "DROP TABLE account",
  "ALTER TABLE new_account RENAME TO account",
]);

const account = sqliteTable("account", {
  id: integer().primaryKey(),
  n: integer().notNull(),
  picture: blob({ mode: "buffer" }),
  tags: text({ mode: "json" }),
});
const db = drizzle(createClient({ url }), { schema: { account } });
const row = { id: 9, n: 1, picture: Buffer.from("png"), tags: ["a"] };
assert.deepEqual(await db.insert(account).values(row).returning(), [row]);
await db.transaction(async (outer) => {
  await outer.insert(account).values(row).onConflictDoUpdate({ target: account.id, set: { n: sql`n + 1` } });
  await assert.rejects(outer.transaction(async (inner) => (await inner.delete(account), inner.rollback())));
});
const [, found] = await db.batch([db.delete(account).where(eq(account.n, 30)), db.query.account.findMany()]);
assert.deepEqual(found, [{ ...row, n: 2 }]);

// This client has version 3 in JSON, but asks only for that in Protobuf.
const { checkEndpoints } = require(require.resolve("@libsql/hrana-client").replace(/index\.js$/, "http/client.js"));
checkEndpoints.push({ versionPath: "v3", pipelinePath: "v3/pipeline", cursorPath: "v3/cursor", version: 3, encoding: "json" });
const third = hrana.openHttp(url, undefined, undefined, undefined, 3);
assert.equal(await third.getVersion(), 3);
const stream = third.openStream();
const cursor = stream.batch(true);
const count = cursor.step().query("SELECT value FROM generate_series(1, 5000)");
const skipped = cursor.step().condition(hrana.BatchCond.not(hrana.BatchCond.isAutocommit(cursor))).run("SELECT 1");
await cursor.execute();
assert.deepEqual([(await count).rows.length, await skipped, await stream.getAutocommit()], [5000, undefined, true]);
assert.deepEqual((await stream.describe("SELECT n FROM account WHERE id = :id")).paramNames, [":id"]);
stream.closeGracefully();
