import sqlalchemy as sa
from sqlalchemy.dialects import postgresql as pg
from sqlalchemy.orm import declarative_base

Base = declarative_base()


class Customer(Base):
    __tablename__ = "al_customer"
    id = sa.Column(sa.Integer, primary_key=True)
    name = sa.Column(sa.String(120), nullable=False, index=True)
    email = sa.Column(sa.String(200), unique=True)
    notes = sa.Column(sa.Text, server_default="none")
    balance = sa.Column(sa.Numeric(12, 2), nullable=False, server_default="0")
    born = sa.Column(sa.Date)
    level = sa.Column(sa.BigInteger, nullable=False, server_default=sa.text("1"))
    data = sa.Column(pg.JSONB)
    __table_args__ = (sa.CheckConstraint("balance >= 0", name="balance_positive"),)


class Purchase(Base):
    __tablename__ = "al_purchase"
    id = sa.Column(sa.BigInteger, primary_key=True)
    customer_id = sa.Column(
        sa.Integer, sa.ForeignKey("al_customer.id", name="purchase_customer", ondelete="CASCADE"), nullable=False
    )
    at = sa.Column(sa.DateTime(timezone=True), server_default=sa.func.now())
    total = sa.Column(sa.Float)
    done = sa.Column(sa.Boolean, nullable=False, server_default=sa.false())
    code = sa.Column(sa.String(30))
    __table_args__ = (
        sa.UniqueConstraint("customer_id", "code", name="one_code"),
        sa.Index("open_purchases", "customer_id", postgresql_where=sa.text("NOT done")),
    )


sa.Index("purchase_at", Purchase.at.desc())


class Line(Base):
    __tablename__ = "al_line"
    purchase_id = sa.Column(sa.BigInteger, sa.ForeignKey("al_purchase.id"), primary_key=True)
    number = sa.Column(sa.Integer, primary_key=True, autoincrement=False)
    what = sa.Column(sa.String(50), nullable=False)
