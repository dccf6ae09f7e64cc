from django.db import migrations, models
import django.db.models.deletion


class Migration(migrations.Migration):
    dependencies = [("shop", "0009_sql")]
    operations = [
        migrations.CreateModel(
            "Label",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("rank", models.SmallIntegerField(default=1)),
                ("item", models.ForeignKey(on_delete=django.db.models.deletion.CASCADE, to="shop.item")),
                ("tag", models.ForeignKey(on_delete=django.db.models.deletion.PROTECT, to="shop.tag")),
            ],
        ),
        migrations.RunSQL(
            "INSERT INTO shop_label (item_id, tag_id, rank) SELECT item_id, tag_id, 1 FROM shop_item_tags",
            "DELETE FROM shop_label",
        ),
        migrations.RemoveField("item", "tags"),
        migrations.AddField("item", "tags", models.ManyToManyField(through="shop.Label", to="shop.Tag")),
    ]
