#!/bin/sh
# pg_dump and a migration keep each object in its schema, whatever its name suggests. 5032-ways-out.t has the other ways.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

cat >objects.sql <<-'END'
	CREATE TYPE "log.mood" AS ENUM ('public');
	CREATE TABLE "log.day" (id serial PRIMARY KEY, n serial UNIQUE, m "log.mood" DEFAULT 'public' CHECK (m = 'public'));
	CREATE SCHEMA log;
	CREATE TYPE log.mood AS ENUM ('log');
	CREATE TABLE log.day (id serial PRIMARY KEY, n serial UNIQUE, m log.mood DEFAULT 'log' CHECK (m = 'log'));
	CREATE VIEW days AS SELECT a.n, a.m AS a, b.m AS b FROM "log.day" a JOIN log.day b USING (n);
	CREATE VIEW choices (enum_label) AS VALUES ('yes');
END
cat >use.sql <<-'END'
	INSERT INTO "log.day" DEFAULT VALUES;
	INSERT INTO log.day DEFAULT VALUES;
	SELECT count(*), a, b, enum_label FROM days, choices GROUP BY 2, 3, 4;
END
cat >drop.sql <<-'END'
	DROP SCHEMA log CASCADE;
	SELECT count(*) FROM "log.day";
END
mkdir migrations
cat >migrations/1-note.sql <<-'END'
	ALTER TABLE "log.day" ADD COLUMN note text;
	CREATE TABLE "log.extra" (n int);
END

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && pg_up'

test_expect_success 'what pg_dump writes loads as the same objects' '
	sql -f objects.sql && test "$(sql -At -f use.sql)" = "1|public|log|yes" &&
	pg_dump --no-owner >dump.sql && sql -c "CREATE DATABASE copy" && sql -d copy -f dump.sql &&
	test "$(sql -d copy -At -f use.sql)" = "2|public|log|yes" && test "$(sql -d copy -At -f drop.sql)" = 2
'

test_expect_success 'a migrated table stays in public' '
	ddb-migrate start --finish && sql -c "TABLE log.extra" &&
	test "$(sql -At -f use.sql)" = "2|public|log|yes" && test "$(sql -At -f drop.sql)" = 2
'

test_done
