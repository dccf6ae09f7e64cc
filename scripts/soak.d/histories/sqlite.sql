-- The triggers of a history in SQLite's dialect.

CREATE TRIGGER sold BEFORE INSERT ON sale BEGIN
  SELECT RAISE(ABORT, 'sold out') FROM item WHERE id = NEW.item AND stock < NEW.amount;
  UPDATE item SET stock = stock - NEW.amount WHERE id = NEW.item;
END;

CREATE TRIGGER audited AFTER UPDATE OF stock ON item BEGIN
  INSERT INTO audit VALUES (NEW.id, NEW.stock - OLD.stock);
END;
