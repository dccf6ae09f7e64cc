import uuid

import django.utils.timezone
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("shop", "0002_rows")]
    operations = [
        migrations.AddField("article", "active", models.BooleanField(default=True)),
        migrations.AddField("article", "weight", models.FloatField(null=True)),
        migrations.AddField("article", "noted", models.TextField(blank=True, default="")),
        migrations.AddField(
            "article", "made", models.DateTimeField(auto_now_add=True, default=django.utils.timezone.now), preserve_default=False
        ),
        migrations.AddField("article", "long", models.IntegerField(default=0)),
        migrations.AddField("article", "extra", models.JSONField(default=dict)),
        migrations.AddField("article", "code", models.CharField(max_length=20, null=True)),
        migrations.AddField("article", "public_id", models.UUIDField(default=uuid.uuid4, null=True, editable=False)),
        migrations.AddField("producer", "country", models.CharField(max_length=2, blank=True, default="DE")),
        migrations.AddField("producer", "founded", models.DateField(null=True)),
    ]
