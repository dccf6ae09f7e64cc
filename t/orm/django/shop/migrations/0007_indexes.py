from django.db import migrations, models
from django.db.models import Q, F


class Migration(migrations.Migration):
    dependencies = [("shop", "0006_rename")]
    operations = [
        migrations.AddIndex("item", models.Index(fields=["-price", "title"], name="item_price_title")),
        migrations.AddIndex("item", models.Index(fields=["long"], name="item_gone")),
        migrations.AddIndex("item", models.Index(fields=["stock"], name="item_low", condition=Q(stock__lt=10))),
        migrations.RemoveIndex("item", "item_gone"),
        migrations.AddConstraint("item", models.CheckConstraint(check=Q(price__gte=0), name="price_not_negative")),
        migrations.AddConstraint("item", models.CheckConstraint(check=Q(price__lt=1000), name="price_low")),
        migrations.AddConstraint(
            "item", models.UniqueConstraint(fields=["title"], condition=Q(active=True), name="one_active_title")
        ),
        migrations.AddConstraint("item", models.UniqueConstraint(fields=["code", "price"], name="code_price")),
        migrations.AddConstraint("item", models.UniqueConstraint(fields=["title", "weight"], name="title_weight")),
        migrations.AddConstraint("item", models.CheckConstraint(check=Q(stock__lte=F("long")) | Q(long=0), name="stock_long")),
        migrations.RemoveConstraint("item", "price_low"),
        migrations.RemoveConstraint("item", "title_weight"),
        migrations.AlterUniqueTogether("item", {("title", "maker")}),
        migrations.AlterIndexTogether("item", {("title", "stock")}),
        migrations.AlterIndexTogether("item", set()),
    ]
