from django.db import migrations, models
import django.db.models.deletion


class Migration(migrations.Migration):
    initial = True
    dependencies = []
    operations = [
        migrations.CreateModel(
            "Producer",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=100)),
            ],
        ),
        migrations.CreateModel(
            "Tag",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("word", models.SlugField()),
            ],
        ),
        migrations.CreateModel(
            "Article",
            [
                ("id", models.AutoField(primary_key=True, serialize=False)),
                ("name", models.CharField(max_length=100)),
                ("price", models.DecimalField(decimal_places=2, max_digits=8)),
                ("stock", models.IntegerField(null=True)),
                ("old", models.CharField(max_length=5, default="old")),
                ("producer", models.ForeignKey(on_delete=django.db.models.deletion.CASCADE, to="shop.producer")),
                ("tags", models.ManyToManyField(to="shop.Tag")),
            ],
            options={"unique_together": {("name", "price")}},
        ),
        migrations.CreateModel(
            "Scrap", [("id", models.AutoField(primary_key=True, serialize=False)), ("v", models.TextField(db_index=True))]
        ),
    ]
