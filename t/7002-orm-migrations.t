#!/bin/sh
# Migrations of Django, alembic and Rails against ddb-route --pg. t/orm holds the applications, and what PostgreSQL 15 makes of them.
test_seconds=1200
. t/lib/tap.sh

PGHOST=127.0.0.1 PGUSER=tester PGDATABASE=ddb
export PGHOST PGUSER PGDATABASE

test_set_up 'a gateway for PostgreSQL clients' '
	test_start gateway ddb-route --data data --pg 127.0.0.1:0 --log gateway.log &&
	test_within 30 grep "serves PostgreSQL clients on" gateway.log
'
PGPORT=$(sed -n 's/.*serves PostgreSQL clients on .*://p' gateway.log)
export PGPORT

if /usr/bin/python3 -c 'import django, psycopg2' 2>/dev/null; then
	python() {
		(cd "$top/t/orm/django" && /usr/bin/python3 -B -W ignore "$@")
	}
	as_in_postgresql() {
		python constraints.py >seen && test_cmp "$top/t/orm/django/constraints.txt" seen
	}
	# Django cuts times to milliseconds, and omits the fraction only if it was zero before the cut.
	dump_rows() {
		python manage.py dumpdata --indent 1 shop >dumped && sed 's/[.]000Z"/Z"/' dumped
	}
	test_expect_success 'Django: all migrations, also of its own applications; the tables are as PostgreSQL has them' '
		python manage.py migrate && python manage.py showmigrations >out && ! grep "\[ \]" out && python manage.py makemigrations --check && as_in_postgresql
	'
	test_expect_success 'Django: some of them back, then all, and there again with their rows' '
		python manage.py migrate shop 0006 && python manage.py migrate shop zero && python manage.py migrate shop && as_in_postgresql &&
		dump_rows >rows.json && test "$(grep -o "\"shop.label\"" rows.json | wc -l)" = 80
	'
	test_expect_success 'Django: flush, loaddata, inspectdb, sqlmigrate' '
		python manage.py flush --no-input && python manage.py dumpdata shop >none && test "$(cat none)" = "[]" &&
		python manage.py loaddata --format json - <rows.json && dump_rows >again && test_cmp rows.json again &&
		python manage.py inspectdb shop_item >out && grep "title = models.CharField(unique=True, max_length=300)" out && grep "maker = models.ForeignKey(.Makers" out &&
		python manage.py sqlmigrate shop 0003 >out && grep "ADD COLUMN" out
	'
else
	test_skip 'Django' 'no Django with psycopg2: install python3-django and python3-psycopg2'
fi

if /usr/bin/python3 -c 'import alembic, psycopg2' 2>/dev/null; then
	python() {
		(cd "$top/t/orm/alembic" && PYTHONPATH=. /usr/bin/python3 -B -W ignore "$@")
	}
	test_expect_success 'alembic: up; --autogenerate finds no difference; down; up again' '
		python -m alembic.config upgrade head && python differences.py >out && test_cmp /dev/null out &&
		python -m alembic.config downgrade base && python -m alembic.config upgrade head && python differences.py >out && test_cmp /dev/null out
	'
	if command -v psql >/dev/null; then
		test_expect_success 'alembic: the script that --sql writes' '
			python -m alembic.config downgrade base && psql --no-psqlrc --command="DROP TABLE alembic_version" && python -m alembic.config upgrade head --sql >all.sql &&
			psql --no-psqlrc --set=ON_ERROR_STOP=1 --file=all.sql && python differences.py >out && test_cmp /dev/null out
		'
	else
		test_skip 'alembic: the script that --sql writes' 'no psql: install postgresql-client'
	fi
else
	test_skip 'alembic' 'no alembic with psycopg2: install python3-alembic and python3-psycopg2'
fi

if /usr/bin/ruby -e 'require "active_record"; require "pg"' 2>/dev/null; then
	rails() {
		/usr/bin/ruby -W0 "$top/t/orm/rails/run.rb" "$@"
	}
	# PostgreSQL writes casts into expressions. From Rails 7 on, a dump names its version, and times have six digits by default.
	as_in_postgresql() {
		rails dump | sed -n '/^ActiveRecord/,$p' >seen &&
			sed 's/(0)::numeric/0/' "$top/t/orm/rails/schema.rb" >expected &&
			if version=$(grep -o 'Schema\[[0-9.]*]' seen); then
				sed -i "1s/Schema/$version/; 2d; /t[.]datetime/ { /precision/! s/\$/, precision: nil/; s/, precision: 6//; }" expected
			fi && test_cmp expected seen
	}
	test_expect_success 'Rails: all migrations, and schema.rb is as with PostgreSQL' '
		rails migrate && as_in_postgresql && rails status >out && ! grep "^down" out
	'
	test_expect_success 'Rails: back, and there again; a dumped schema loads' '
		rails rollback 5 && rails migrate && as_in_postgresql && cp seen schema.rb && rails load "$PWD/schema.rb" && as_in_postgresql
	'
else
	test_skip 'Rails' 'no ActiveRecord: install ruby-activerecord and ruby-pg'
fi

if command -v psql >/dev/null; then
	test_expect_success 'a second foreign key without a name does not wait for its own lock' '
		psql --no-psqlrc --set=ON_ERROR_STOP=1 -c "SET statement_timeout = 60000" -c "CREATE TABLE one_parent (id int PRIMARY KEY)" \
			-c "CREATE TABLE other_parent (id int PRIMARY KEY)" -c "CREATE TABLE of_two (x int REFERENCES one_parent)" \
			-c "ALTER TABLE of_two ADD FOREIGN KEY (x) REFERENCES other_parent" -c "ALTER TABLE of_two DROP CONSTRAINT of_two_x_fkey1"
	'
else
	test_skip 'a second foreign key without a name' 'no psql: install postgresql-client'
fi

test_expect_success 'the gateway goes' 'test_stop gateway'
test_done
