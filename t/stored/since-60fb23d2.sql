-- An inverted index, an identity column and row security.
CREATE TABLE page (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, owner text, body text);
CREATE INDEX page_words ON page USING gin (to_tsvector('english', body));
INSERT INTO page (owner, body) VALUES ('tenant', 'Lamps are shining'), ('other', 'A lamp and two tables');
CREATE ROLE tenant;
GRANT SELECT ON page TO tenant;
ALTER TABLE page ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON page USING (owner = current_user);
-- check
SELECT * FROM page WHERE to_tsvector('english', body) @@ to_tsquery('english', 'table');
SET ROLE tenant;
SELECT * FROM page;
RESET ROLE;
