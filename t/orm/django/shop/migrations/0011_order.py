from django.conf import settings
from django.db import migrations, models
import django.db.models.deletion


class Migration(migrations.Migration):
    dependencies = [migrations.swappable_dependency(settings.AUTH_USER_MODEL), ("shop", "0010_through")]
    operations = [
        migrations.CreateModel(
            "Order",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("span", models.DurationField(null=True)),
                ("photo", models.BinaryField(null=True)),
                ("at", models.TimeField(null=True)),
                ("ip", models.GenericIPAddressField(null=True)),
                ("item", models.OneToOneField(null=True, on_delete=django.db.models.deletion.SET_NULL, to="shop.item")),
            ],
        ),
        migrations.AddField("order", "buyers", models.ManyToManyField(to=settings.AUTH_USER_MODEL)),
        migrations.AddField(
            "order", "parent", models.ForeignKey(null=True, on_delete=django.db.models.deletion.CASCADE, to="shop.order")
        ),
    ]
