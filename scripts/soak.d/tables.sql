-- The workload's tables, for ddb and for the model. Each has the tenant column `shop`, and they cover the kinds of primary keys.

-- `step` counts a client's transactions, so every snapshot says which state of the model it must equal.
CREATE TABLE client (id INTEGER PRIMARY KEY, shop INT, step INT);

CREATE TABLE account (id INTEGER PRIMARY KEY, shop INT, name TEXT UNIQUE, balance INT CHECK (balance >= 0));
CREATE INDEX account_balance ON account (shop, balance);

CREATE TABLE sale (shop INT, id INT, account INT REFERENCES account ON DELETE CASCADE, price INT, PRIMARY KEY (shop, id));
CREATE INDEX sale_account ON sale (account);

CREATE TABLE audit (shop INT, account INT, amount INT);
CREATE INDEX audit_account ON audit (account);
CREATE TRIGGER audited AFTER UPDATE OF balance ON account BEGIN
  INSERT INTO audit (shop, account, amount) VALUES (NEW.shop, NEW.id, NEW.balance - OLD.balance);
END;

-- Often read and rarely written: the table that gateways cache.
CREATE TABLE rate (id INT PRIMARY KEY, shop INT, percent INT) WITHOUT ROWID;

-- All clients add to the same rows, and each has a column of its own there.
CREATE TABLE total (shop INT PRIMARY KEY, own0 INT DEFAULT 0, own1 INT DEFAULT 0, own2 INT DEFAULT 0, amount INT);

-- Only expiry deletes visits, so each is in exactly one of these two tables. Times are Unix seconds.
CREATE TABLE visit (id INTEGER PRIMARY KEY, shop INT, ends INT);
CREATE TABLE expired (id INT, shop INT, ends INT, deleted INT);
CREATE TRIGGER visit_ended AFTER DELETE ON visit BEGIN
  INSERT INTO expired (id, shop, ends, deleted) VALUES (OLD.id, OLD.shop, OLD.ends, unixepoch());
END;
