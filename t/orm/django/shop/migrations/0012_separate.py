from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("shop", "0011_order")]
    operations = [
        migrations.SeparateDatabaseAndState(
            database_operations=[migrations.RunSQL("CREATE INDEX label_rank ON shop_label (rank)", "DROP INDEX label_rank")]
        ),
        migrations.AlterModelOptions("item", {"ordering": ["title"]}),
        migrations.AlterModelOptions("item", {}),
    ]
