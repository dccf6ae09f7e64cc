# What Django sees of the shop's tables: columns with their types, keys, constraints and indexes. Names are PostgreSQL's, except
# those of primary keys, which follow their tables.
import os

import django
from django.db import connection

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()

with connection.cursor() as cursor:
    see = connection.introspection
    for table in sorted(name for name in see.table_names(cursor) if name.startswith(("shop", "makers"))):
        print(table)
        for column in see.get_table_description(cursor, table):
            print(
                "  ",
                column.name,
                see.data_types_reverse[column.type_code],
                column.internal_size or column.display_size or column.precision or -1,  # as psycopg2 reports it
                "NULL" if column.null_ok else "NOT NULL",
            )
        lines = []
        for name, is_ in see.get_constraints(cursor, table).items():
            kind = [word for word in ("primary_key", "unique", "foreign_key", "check", "index") if is_[word]]
            columns = sorted(is_["columns"]) if is_["check"] else is_["columns"]
            lines.append(
                " ".join(
                    [
                        "primary key" if is_["primary_key"] else name,
                        str(columns),
                        *kind,
                        str(is_["foreign_key"] or ""),
                        *is_.get("orders", []),
                    ]
                )
            )
        for line in sorted(lines):
            print("  ", line.rstrip())
