from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("shop", "0007_indexes")]
    operations = [
        migrations.RemoveField("item", "old"),
        migrations.DeleteModel("Scrap"),
    ]
