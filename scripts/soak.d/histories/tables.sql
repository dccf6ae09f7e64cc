-- The tables of a history, in both dialects. They have few rows, so that transactions meet.
-- `writer` is the number of a transaction, by which the feed shows its commit.
CREATE TABLE mark (writer int PRIMARY KEY);

-- Its rows are only updated, so that nothing but their cells shows a change.
CREATE TABLE account (id integer PRIMARY KEY, kind int, balance int CHECK (balance >= 0));
CREATE INDEX account_kind ON account (kind);
INSERT INTO account VALUES (1, 0, 50), (2, 1, 50), (3, 2, 50), (4, 0, 50), (5, 1, 50), (6, 2, 50);

-- Searches often find nothing here.
CREATE TABLE stay (id integer PRIMARY KEY, room int, night int, writer int);
CREATE INDEX stay_room ON stay (room);

-- These have the constraints and the triggers.
CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, stock int, writer int);
CREATE TABLE sale (item int REFERENCES item ON DELETE CASCADE, line int, amount int, writer int, PRIMARY KEY (item, line));
CREATE TABLE audit (item int, amount int);
INSERT INTO item VALUES (1, 1, 50, 0), (2, 2, 50, 0), (3, 3, 50, 0);

-- Whoever changes a parcel has locked its purchase, which makes READ COMMITTED serializable.
CREATE TABLE purchase (id int PRIMARY KEY, code int UNIQUE, parcels int);
CREATE TABLE parcel (id int PRIMARY KEY, purchase int);
INSERT INTO purchase VALUES (0, 0, 0), (1, 1, 0), (2, 2, 0), (3, 3, 0), (4, 4, 0);

CREATE VIEW rich AS SELECT id, balance FROM account WHERE balance > 50;
