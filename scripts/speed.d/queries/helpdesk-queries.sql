-- The queries of scripts/speed --queries. Each has one right answer, in one order.

-- Look-ups.

-- name: by_key
SELECT mail, name FROM person WHERE id = 42;
-- name: by_unique
-- parameters: ["Person.42@example.com"]
SELECT id, name FROM person WHERE mail = $1;
-- name: login
-- parameters: ["PERSON.42@example.com"]
SELECT id FROM person WHERE lower(mail) = lower($1);
-- name: either_key
SELECT id FROM person WHERE id = 11 OR mail = 'Person.42@example.com' ORDER BY id;
-- name: optional_filter
-- parameters: [42, null]
SELECT id FROM ticket
WHERE (CAST($1 AS bigint) IS NULL OR person_id = $1) AND (CAST($2 AS text) IS NULL OR state = $2) ORDER BY id;
-- name: prefix
SELECT id FROM person WHERE mail LIKE 'Person.217%' ORDER BY id;
-- name: in_list
SELECT id, minutes FROM reply
WHERE ticket_id IN (3, 81, 640, 4100, 12345, 27000, 38500, 51200, 66000, 79999, 88000, 97531) ORDER BY id;
-- name: any_array
-- parameters: ["{2,71,828,18284}"]
-- postgresql only
SELECT id, mail FROM person WHERE id = ANY ($1::bigint[]) ORDER BY id;
-- name: day_range
SELECT count(*) FROM ticket WHERE opened >= '2024-01-02 00:00:00' AND opened < '2024-01-03 00:00:00';
-- name: cost_range
SELECT id, cost FROM ticket WHERE cost BETWEEN 250 AND 253.5 ORDER BY id;
-- name: json_contains
-- parameters: ["{\"language\": \"en\", \"office\": {\"room\": 12}}"]
-- postgresql only
SELECT id FROM person WHERE profile @> $1::jsonb ORDER BY id;
-- name: json_key
-- postgresql only
SELECT id FROM person WHERE profile ? 'beta' ORDER BY id;
-- name: array_overlap
-- postgresql only
SELECT id FROM ticket WHERE labels && ARRAY['build9', 'build4000'] ORDER BY id;

-- Pages and extremes.

-- name: page_by_key
SELECT id, state, cost FROM ticket WHERE id > 300 ORDER BY id LIMIT 25;
-- name: page_by_row
SELECT id, state FROM ticket WHERE (opened, id) < ('2024-06-01 00:00:00', 0) ORDER BY opened DESC, id DESC LIMIT 25;
-- name: page_by_offset
SELECT id, state FROM ticket ORDER BY opened, id LIMIT 25 OFFSET 5000;
-- name: page_nulls_last
SELECT closed FROM ticket ORDER BY closed NULLS LAST LIMIT 25;
-- name: page_nulls_first
SELECT cost FROM ticket ORDER BY cost DESC NULLS FIRST LIMIT 25;
-- name: page_partial
SELECT id, state FROM ticket WHERE closed IS NULL ORDER BY topic_id, id LIMIT 25;
-- name: page_join
-- parameters: [25]
SELECT t.id, p.name FROM ticket t JOIN person p ON p.id = t.person_id ORDER BY t.opened DESC LIMIT $1;
-- name: page_view
SELECT id, mail, company FROM inbox ORDER BY opened DESC LIMIT 25;
-- name: max_key
SELECT max(id) FROM reply;
-- name: min_max
SELECT min(closed), max(closed) FROM ticket;
-- name: max_in_prefix
SELECT max(opened) FROM ticket WHERE person_id = 1;

-- Skewed values.

-- name: skew_filter
SELECT id FROM ticket WHERE state = 'closed' AND person_id = 42 ORDER BY id;
-- name: skew_rare
SELECT count(*) FROM ticket WHERE person_id = 1 AND state = 'waiting';
-- name: skew_page
SELECT id, cost FROM ticket WHERE state = 'closed' ORDER BY opened DESC LIMIT 25;
-- name: skew_join
SELECT t.id, r.minutes FROM ticket t JOIN reply r ON r.ticket_id = t.id
WHERE t.state = 'closed' AND r.author_id = 42 ORDER BY r.id;

-- Joins and subqueries.

-- name: exists_rare
SELECT id FROM person p WHERE EXISTS (SELECT 1 FROM ticket t WHERE t.person_id = p.id AND t.cost > 4996) ORDER BY id;
-- name: not_exists
SELECT id FROM ticket t WHERE state = 'open' AND NOT EXISTS (SELECT 1 FROM reply r WHERE r.ticket_id = t.id) ORDER BY id;
-- name: count_children
SELECT p.id, count(t.id) FROM person p LEFT JOIN ticket t ON t.person_id = p.id
WHERE p.company_id = 7 GROUP BY p.id ORDER BY p.id;
-- name: correlated
SELECT id, (SELECT sum(minutes) FROM reply r WHERE r.author_id = p.id) FROM person p WHERE company_id = 7 ORDER BY id;
-- name: join_chain
SELECT a.name, r.minutes
FROM person p JOIN ticket t ON t.person_id = p.id JOIN reply r ON r.ticket_id = t.id JOIN person a ON a.id = r.author_id
WHERE p.company_id = 7 ORDER BY r.id;
-- name: lateral_top
-- postgresql only
SELECT p.id, newest.id
FROM person p, LATERAL (SELECT id FROM ticket t WHERE t.person_id = p.id ORDER BY opened DESC LIMIT 3) newest
WHERE p.id BETWEEN 20 AND 79 ORDER BY 1, 2;
-- name: distinct_on
-- postgresql only
SELECT DISTINCT ON (person_id) person_id, id FROM ticket WHERE person_id BETWEEN 20 AND 79 ORDER BY person_id, opened DESC;
-- name: subtree
WITH RECURSIVE below (id) AS (SELECT 9 UNION ALL SELECT t.id FROM below b JOIN topic t ON t.parent_id = b.id)
SELECT count(*), max(id) FROM below;
-- name: grouped_view
SELECT replies, minutes FROM workload WHERE author_id = 42;

-- Whole tables. At scale 1 the two joins without an index read 40 and 72 MB.

-- name: states
SELECT DISTINCT state FROM ticket ORDER BY state;
-- name: monthly_cost
-- postgresql only
SELECT date_trunc('month', opened), count(*), sum(cost * 1.19) FROM ticket GROUP BY 1 ORDER BY 1;
-- name: unindexed_join
SELECT sum(length(body)) FROM topic t LEFT JOIN article a ON a.topic_id = t.id WHERE t.id <= 200;
-- name: unindexed_join_wide
SELECT sum(length(body) + length(draft)) FROM topic t LEFT JOIN article a ON a.topic_id = t.id WHERE t.id <= 200;

-- Changes and locks, which are rolled back.

-- name: update_from
UPDATE reply SET minutes = minutes + 5 FROM ticket t WHERE t.id = reply.ticket_id AND t.state = 'waiting';
-- name: delete_cascade
DELETE FROM ticket WHERE id <= 250;
-- name: queue_by_key
SELECT id FROM job WHERE state = 'ready' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED;
-- name: queue_by_index
SELECT id FROM job ORDER BY due LIMIT 1 FOR UPDATE SKIP LOCKED;
