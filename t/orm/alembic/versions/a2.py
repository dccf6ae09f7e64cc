from alembic import op
import sqlalchemy as sa
from sqlalchemy.dialects import postgresql as pg

revision, down_revision = "a2", "a1"


def upgrade():
    op.rename_table("al_client", "al_customer")
    op.alter_column("al_customer", "mail", new_column_name="email")
    op.alter_column("al_customer", "name", type_=sa.String(120), existing_type=sa.String(40), nullable=False)
    op.alter_column("al_customer", "notes", type_=sa.Text, existing_server_default="none")
    op.execute("UPDATE al_customer SET balance = 0 WHERE balance IS NULL")
    op.alter_column("al_customer", "balance", type_=sa.Numeric(12, 2), nullable=False, server_default="0")
    op.alter_column("al_customer", "level", type_=sa.BigInteger)
    op.add_column("al_customer", sa.Column("born", sa.Date))
    op.add_column("al_customer", sa.Column("data", pg.JSONB))
    op.add_column("al_purchase", sa.Column("done", sa.Boolean, nullable=False, server_default=sa.false()))
    op.drop_column("al_customer", "old")
    op.create_index("ix_al_customer_name", "al_customer", ["name"])
    op.create_unique_constraint("al_customer_email_key", "al_customer", ["email"])
    op.create_check_constraint("balance_positive", "al_customer", "balance >= 0")


def downgrade():
    op.drop_constraint("balance_positive", "al_customer", type_="check")
    op.drop_constraint("al_customer_email_key", "al_customer", type_="unique")
    op.drop_index("ix_al_customer_name", table_name="al_customer")
    op.add_column("al_customer", sa.Column("old", sa.String(3)))
    op.drop_column("al_purchase", "done")
    op.drop_column("al_customer", "data")
    op.drop_column("al_customer", "born")
    op.alter_column("al_customer", "level", type_=sa.Integer)
    op.alter_column("al_customer", "balance", type_=sa.Integer, nullable=True, server_default=None)
    op.alter_column("al_customer", "notes", type_=sa.String(100))
    op.alter_column("al_customer", "name", type_=sa.String(40), nullable=True)
    op.alter_column("al_customer", "email", new_column_name="mail")
    op.rename_table("al_customer", "al_client")
