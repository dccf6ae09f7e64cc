from alembic import op
import sqlalchemy as sa

revision, down_revision = "a3", "a2"


def upgrade():
    op.drop_constraint("purchase_client", "al_purchase", type_="foreignkey")
    op.alter_column("al_purchase", "client_id", new_column_name="customer_id", nullable=False)
    op.create_foreign_key("purchase_customer", "al_purchase", "al_customer", ["customer_id"], ["id"], ondelete="CASCADE")
    op.create_unique_constraint("one_code", "al_purchase", ["customer_id", "code"])
    op.create_index("open_purchases", "al_purchase", ["customer_id"], postgresql_where=sa.text("NOT done"))
    op.create_index("purchase_at", "al_purchase", [sa.text("at DESC")])
    op.create_table(
        "al_line",
        sa.Column("purchase_id", sa.BigInteger, sa.ForeignKey("al_purchase.id"), nullable=False),
        sa.Column("number", sa.Integer, nullable=False),
        sa.Column("what", sa.String(50), nullable=False),
    )
    op.create_primary_key("al_line_pkey", "al_line", ["purchase_id", "number"])
    op.create_table(
        "al_scrap", sa.Column("id", sa.Integer, primary_key=True), sa.Column("v", sa.Text, comment="why"), comment="a table"
    )
    op.create_table_comment("al_scrap", "another", existing_comment="a table")
    op.drop_table("al_scrap")
    with op.batch_alter_table("al_line") as batch:
        batch.add_column(sa.Column("extra", sa.Integer))
        batch.drop_column("extra")
    connection = op.get_bind() if not op.get_context().as_sql else None
    if connection is not None:
        assert connection.execute(sa.text("SELECT count(*) FROM al_purchase")).scalar() == 30


def downgrade():
    op.drop_table("al_line")
    op.drop_index("purchase_at", "al_purchase")
    op.drop_index("open_purchases", "al_purchase")
    op.drop_constraint("one_code", "al_purchase", type_="unique")
    op.drop_constraint("purchase_customer", "al_purchase", type_="foreignkey")
    op.alter_column("al_purchase", "customer_id", new_column_name="client_id", nullable=True)
    op.create_foreign_key("purchase_client", "al_purchase", "al_customer", ["client_id"], ["id"])
