-- The first three attempts at a deposit fail, each in another way. A sequence counts them, because a rollback does not undo that.
CREATE SEQUENCE attempts;
CREATE TABLE committed (attempt bigint);
CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
  attempt bigint := nextval('attempts');
BEGIN
  CASE attempt
  WHEN 1 THEN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(10);
  WHEN 2 THEN RAISE 'a conflict' USING ERRCODE = '40001';
  WHEN 3 THEN RAISE 'an unknown outcome' USING ERRCODE = '40003';
  WHEN 100 THEN RAISE 'an error for good' USING ERRCODE = '23514';
  ELSE INSERT INTO committed VALUES (attempt);
  END CASE;
  RETURN NULL;
END $$;
-- Deferred, so that it is the COMMIT that fails.
CREATE CONSTRAINT TRIGGER fail AFTER UPDATE ON accounts DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail();
