from django.db import migrations, models
import django.db.models.deletion


class Migration(migrations.Migration):
    dependencies = [("shop", "0005_stock")]
    operations = [
        migrations.RenameField("article", "name", "title"),
        migrations.RenameModel("Article", "Item"),
        migrations.RenameModel("Producer", "Maker"),
        migrations.RenameField("item", "producer", "maker"),
        migrations.AlterModelTable("maker", "makers"),
        migrations.AlterField("item", "title", models.CharField(max_length=300, db_index=True)),
        migrations.AlterField(
            "item",
            "maker",
            models.ForeignKey(on_delete=django.db.models.deletion.CASCADE, null=True, related_name="items", to="shop.maker"),
        ),
    ]
