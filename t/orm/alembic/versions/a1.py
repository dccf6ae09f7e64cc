from alembic import op
import sqlalchemy as sa

revision, down_revision = "a1", None


def upgrade():
    customer = op.create_table(
        "al_client",
        sa.Column("id", sa.Integer, primary_key=True),
        sa.Column("name", sa.String(40)),
        sa.Column("mail", sa.String(200)),
        sa.Column("notes", sa.String(100), server_default="none"),
        sa.Column("balance", sa.Integer, nullable=True),
        sa.Column("level", sa.Integer, nullable=False, server_default="1"),
        sa.Column("old", sa.String(3)),
    )
    op.create_table(
        "al_purchase",
        sa.Column("id", sa.BigInteger, primary_key=True),
        sa.Column("client_id", sa.Integer, sa.ForeignKey("al_client.id", name="purchase_client")),
        sa.Column("at", sa.DateTime(timezone=True), server_default=sa.func.now()),
        sa.Column("total", sa.Float),
        sa.Column("code", sa.String(30)),
    )
    op.bulk_insert(
        customer,
        [
            {"name": "name %d" % i, "mail": "m%d@example.org" % i, "balance": i if i % 2 else None, "old": "x"}
            for i in range(1, 31)
        ],
    )
    op.execute("INSERT INTO al_purchase (client_id, total, code) SELECT id, id * 1.5, 'c' || id FROM al_client")


def downgrade():
    op.drop_table("al_purchase")
    op.drop_table("al_client")
