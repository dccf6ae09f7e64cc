from alembic import op

revision, down_revision = "a4", "a3"


def upgrade():
    with op.get_context().autocommit_block():
        op.create_index("customer_born", "al_customer", ["born"], postgresql_concurrently=True)
    with op.get_context().autocommit_block():
        op.drop_index("customer_born", "al_customer", postgresql_concurrently=True)


def downgrade():
    pass
