-- The functions and triggers of a history in PostgreSQL's dialect.

-- Only its notice tells what it has read.
CREATE FUNCTION look(wanted int) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE 'balance %', (SELECT balance FROM account WHERE id = wanted);
END $$;

-- Only its cursor tells what it has read.
CREATE FUNCTION open_accounts(wanted int, rows refcursor) RETURNS refcursor LANGUAGE plpgsql AS $$
BEGIN
  OPEN rows FOR SELECT balance FROM account WHERE kind = wanted ORDER BY id;
  RETURN rows;
END $$;

-- Only a setting tells what it has read.
CREATE FUNCTION remember(wanted int) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('history.balance', balance::text, true) FROM account WHERE id = wanted;
END $$;

CREATE PROCEDURE lock_balance(wanted int, INOUT locked int) LANGUAGE plpgsql AS $$
BEGIN
  SELECT balance INTO locked FROM account WHERE id = wanted FOR SHARE;
END $$;

CREATE FUNCTION next_of(rows refcursor) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
  number int;
BEGIN
  FETCH rows INTO number;
  RETURN number;
END $$;

CREATE FUNCTION guests(wanted int) RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT id FROM stay WHERE room = wanted';

CREATE FUNCTION transfer(payer int, payee int, amount int) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  UPDATE account SET balance = balance + amount WHERE id = payee;
  UPDATE account SET balance = balance - 2 * amount WHERE id = payer;
  RETURN true;
EXCEPTION WHEN check_violation THEN
  RAISE WARNING 'account % is overdrawn', payer;
  RETURN false;
END $$;

CREATE FUNCTION book(wanted int, guest int) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  PERFORM FROM stay WHERE room = wanted LIMIT 1 FOR UPDATE;
  IF FOUND THEN
    RETURN false;
  END IF;
  INSERT INTO stay VALUES (guest, wanted, 0, 0);
  RETURN true;
END $$;

CREATE FUNCTION sell() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF (SELECT stock FROM item WHERE id = NEW.item) < NEW.amount THEN
    RAISE 'sold out';
  END IF;
  UPDATE item SET stock = stock - NEW.amount WHERE id = NEW.item;
  RETURN NEW;
END $$;
CREATE TRIGGER sold BEFORE INSERT ON sale FOR EACH ROW EXECUTE FUNCTION sell();

CREATE FUNCTION keep_audit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO audit VALUES (NEW.id, NEW.stock - OLD.stock);
  RAISE NOTICE 'item % has % sales', NEW.id, (SELECT count(*) FROM sale WHERE item = NEW.id);
  RETURN NULL;
END $$;
CREATE TRIGGER audited AFTER UPDATE OF stock ON item FOR EACH ROW EXECUTE FUNCTION keep_audit();

-- It reads at the commit, after the client's last statement.
CREATE FUNCTION count_audit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE 'item % has % entries', NEW.item, (SELECT count(*) FROM audit WHERE item = NEW.item);
  RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER counted AFTER INSERT ON audit INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION count_audit();
