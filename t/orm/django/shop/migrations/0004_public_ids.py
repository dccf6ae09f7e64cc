from django.db import migrations
import uuid


def fill(apps, schema_editor):
    Article = apps.get_model("shop", "Article")
    for article in Article.objects.all():
        article.public_id = uuid.uuid4()
        article.save(update_fields=["public_id"])


class Migration(migrations.Migration):
    dependencies = [("shop", "0003_add")]
    operations = [migrations.RunPython(fill, migrations.RunPython.noop)]
