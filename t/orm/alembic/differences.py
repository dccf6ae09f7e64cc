# What `alembic revision --autogenerate` would write: nothing, if the tables are as the models have them.
import os

from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from sqlalchemy import create_engine

from models import Base

url = "postgresql+psycopg2://%(PGUSER)s@%(PGHOST)s:%(PGPORT)s/%(PGDATABASE)s" % os.environ
with create_engine(url).connect() as connection:
    options = {
        "compare_type": True,
        "compare_server_default": True,
        "include_name": lambda name, kind, parents: kind != "table" or name.startswith("al_"),
    }
    for difference in compare_metadata(MigrationContext.configure(connection, opts=options), Base.metadata):
        print(difference)
