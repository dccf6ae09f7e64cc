-- The tables of scripts/speed --queries. helpdesk.py makes their rows.
CREATE TABLE company (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE topic (id int PRIMARY KEY, parent_id int, title text NOT NULL);
CREATE TABLE person (
  id bigint PRIMARY KEY, company_id int NOT NULL, mail text NOT NULL, name text NOT NULL, profile jsonb
);
CREATE TABLE ticket (
  id bigint PRIMARY KEY, person_id bigint NOT NULL, topic_id int NOT NULL, state text NOT NULL,
  cost numeric(9, 2), opened timestamp NOT NULL, closed timestamp, labels text[]
);
CREATE TABLE reply (
  id bigint PRIMARY KEY, ticket_id bigint NOT NULL REFERENCES ticket ON DELETE CASCADE,
  author_id bigint NOT NULL, minutes int NOT NULL
);
CREATE TABLE article (id int PRIMARY KEY, topic_id int NOT NULL, draft text, body text);
CREATE TABLE job (id bigint PRIMARY KEY, due timestamp NOT NULL, state text NOT NULL);

CREATE VIEW workload AS SELECT author_id, count(*) AS replies, sum(minutes) AS minutes FROM reply GROUP BY author_id;
CREATE VIEW inbox AS
  SELECT t.id, t.opened, p.mail, c.name AS company
  FROM ticket t JOIN person p ON p.id = t.person_id JOIN company c ON c.id = p.company_id;
