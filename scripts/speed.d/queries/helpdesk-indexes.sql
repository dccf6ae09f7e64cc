-- Runs after the load. article.topic_id has no index on purpose.
CREATE INDEX topic_parent ON topic (parent_id);
CREATE UNIQUE INDEX person_mail ON person (mail);
CREATE INDEX person_login ON person (lower(mail));
CREATE INDEX person_company ON person (company_id);
-- postgresql only
CREATE INDEX person_profile ON person USING gin (profile);
CREATE INDEX ticket_state ON ticket (state);
CREATE INDEX ticket_person ON ticket (person_id, opened);
CREATE INDEX ticket_opened ON ticket (opened, id);
CREATE INDEX ticket_closed ON ticket (closed);
CREATE INDEX ticket_cost ON ticket (cost);
CREATE INDEX ticket_backlog ON ticket (topic_id, id) WHERE closed IS NULL;
-- postgresql only
CREATE INDEX ticket_labels ON ticket USING gin (labels);
CREATE INDEX reply_ticket ON reply (ticket_id);
CREATE INDEX reply_author ON reply (author_id);
CREATE INDEX job_due ON job (due);

-- The waiting jobs stand behind the deleted ones, in the table and in its index.
DELETE FROM job WHERE state = 'done';
