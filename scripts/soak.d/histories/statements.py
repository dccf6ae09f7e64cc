"""The statements from which transactions are drawn, by their kinds. Script gives the values in braces; {lock} may have NOWAIT.

A reply must not depend on the plan: LIMIT follows a total order, and a statement that changes several rows breaks no constraint.
"""

QUERIES = {
    "key": "SELECT balance FROM account WHERE id = {account} {lock}",
    "keys": "SELECT id, kind FROM account WHERE id IN ({account}, {other}) {lock}",
    "index": "SELECT id, balance FROM account WHERE kind = {kind} {lock}",
    "scan": "SELECT id FROM account WHERE balance > 35 + {amount} {lock}",
    "top": "SELECT id FROM account ORDER BY balance DESC, id LIMIT 2 OFFSET {kind} {lock}",
    "unique": "SELECT id, stock FROM item WHERE code = {code} {lock}",
    "missing key": "SELECT code FROM item WHERE id = {item} {lock}",
    "part of a key": "SELECT line, amount FROM sale WHERE item = {item} {lock}",
    "join": "SELECT a.id, s.id FROM account a JOIN stay s ON s.room = a.kind WHERE a.id = {account} {waiting_lock}",
    "anti-join": "SELECT id FROM item i WHERE NOT EXISTS (SELECT 1 FROM sale WHERE item = i.id) {lock}",
    "subquery": "SELECT count(*) FROM (SELECT id FROM stay WHERE room = {room} {lock}) s",
    "view": "SELECT id FROM rich {waiting_lock}",
    "groups": "SELECT kind, sum(balance) FROM account GROUP BY kind",
    "totals": "SELECT count(*), sum(amount), (SELECT max(id) FROM stay), (SELECT count(*) FROM parcel) FROM audit",
}

POSTGRESQL_QUERIES = {
    "notice": "SELECT look({account})",
    "notice of DO": "DO $$ BEGIN RAISE NOTICE '% stays', (SELECT count(*) FROM stay WHERE room = {room}); END $$",
    "set function": "SELECT * FROM guests({room})",
    "setting": "SELECT remember({account}); SHOW history.balance",
    "correlated": "SELECT id, (SELECT id FROM stay WHERE room = a.kind ORDER BY id LIMIT 1 {lock}) FROM account a",
}

# A change that has {writer} stores it in each row that it counts or returns, so it needs no mark.
CHANGES = {
    "add": "UPDATE account SET balance = balance + {amount} WHERE id = {account}",
    "take": "UPDATE account SET balance = balance - {amount} WHERE id = {account} RETURNING balance",
    "set": "UPDATE account SET balance = 35 + {amount} WHERE id = {account}",
    "copy": "UPDATE account SET balance = (SELECT balance + 1 FROM account WHERE id = {other}) WHERE id = {account}",
    "move in an index": "UPDATE account SET kind = {kind} WHERE id = {account}",
    "update by an index": "UPDATE account SET balance = balance + 1 WHERE kind = {kind}",
    "update by a scan": "UPDATE stay SET room = {room}, writer = {writer} WHERE night = {night} RETURNING id",
    "insert if absent": "INSERT INTO stay SELECT {new}, {room}, {night}, {writer} WHERE NOT EXISTS "
    "(SELECT 1 FROM stay WHERE room = {room})",
    "delete": "DELETE FROM stay WHERE room = {room} OR night = {night}",
    "delete the first": "DELETE FROM stay WHERE id IN (SELECT id FROM stay ORDER BY id LIMIT 1 {lock}) RETURNING id",
    "insert": "INSERT INTO item VALUES ({item}, {code}, 50, {writer})",
    "insert or ignore": "INSERT INTO item VALUES ({item}, {code}, 50, {writer}) ON CONFLICT DO NOTHING",
    "upsert": "INSERT INTO item VALUES ({item}, {new}, 50, {writer}) "
    "ON CONFLICT (id) DO UPDATE SET stock = item.stock + {amount}, writer = {writer} RETURNING stock",
    "update by a unique value": "UPDATE item SET writer = {writer} WHERE code = {code} RETURNING id, stock",
    "change a unique value": "UPDATE item SET code = {code}, writer = {writer} WHERE id = {item}",
    "change a key": "UPDATE item SET id = {item}, writer = {writer} WHERE code = {code}",
    "trigger": "INSERT INTO sale VALUES ({item}, {new}, {amount}, {writer})",
    "cascade": "DELETE FROM item WHERE id = {item}",
    "delete without a key": "DELETE FROM audit WHERE item = {item}",
}

POSTGRESQL_CHANGES = {
    "exception block": "SELECT transfer({account}, {other}, {amount})",
    "set constraints": "UPDATE item SET stock = stock + 1 WHERE id = {item}; SET CONSTRAINTS ALL IMMEDIATE",
    "procedure": "CALL lock_balance({account}, NULL)",
    "temporary table": "CREATE TEMP TABLE t{new} ON COMMIT DROP AS SELECT id FROM stay WHERE room = {room}; TABLE t{new}",
    "search in a function": "SELECT book({room}, {new})",
    "changing WITH": "WITH gone AS (DELETE FROM stay WHERE room = {room} RETURNING id) "
    "UPDATE account SET balance = balance + (SELECT count(*) FROM gone) WHERE id = {account} RETURNING balance",
    "merge": "MERGE INTO stay USING (SELECT {room} AS wanted) w ON room = wanted "
    "WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES ({new}, wanted, {night}, 0)",
}

LOCKS = ("FOR UPDATE", "FOR NO KEY UPDATE", "FOR SHARE", "FOR KEY SHARE")

# Each takes an exclusive lock on a purchase.
PURCHASE_LOCKS = (
    "SELECT parcels FROM purchase WHERE id = {purchase} FOR UPDATE",
    "SELECT parcels FROM purchase WHERE id = {purchase} FOR NO KEY UPDATE",
    "UPDATE purchase SET parcels = (SELECT count(*) FROM parcel WHERE purchase = {purchase}) WHERE id = {purchase} "
    "RETURNING parcels",
    "UPDATE purchase SET code = {new} WHERE id = {purchase}",
)

TABLES = ("mark", "account", "stay", "item", "sale", "audit", "purchase", "parcel")
