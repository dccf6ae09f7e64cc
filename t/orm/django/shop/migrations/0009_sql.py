from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("shop", "0008_remove")]
    operations = [
        migrations.RunSQL("CREATE VIEW cheap AS SELECT id, title FROM shop_item WHERE price < 5", "DROP VIEW cheap"),
        migrations.RunSQL([("UPDATE shop_item SET noted = %s WHERE id <= 3", ["noted"])], migrations.RunSQL.noop),
        migrations.RunSQL(
            "DROP VIEW cheap; CREATE VIEW cheap AS SELECT id, title, price FROM shop_item WHERE price < 5;",
            migrations.RunSQL.noop,
        ),
        migrations.RunSQL("DROP VIEW cheap", "CREATE VIEW cheap AS SELECT id, title FROM shop_item WHERE price < 5"),
    ]
