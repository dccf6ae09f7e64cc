from django.db import migrations


def fill(apps, schema_editor):
    Producer, Tag, Article, Scrap = (apps.get_model("shop", n) for n in ("Producer", "Tag", "Article", "Scrap"))
    makers = [Producer.objects.create(name="maker %d" % i) for i in range(5)]
    tags = Tag.objects.bulk_create([Tag(word="tag-%d" % i) for i in range(4)])
    for i in range(40):
        article = Article.objects.create(
            name="article %d" % i, price="%d.50" % i, stock=i if i % 3 else None, producer=makers[i % 5]
        )
        article.tags.set([tags[i % 4], tags[(i + 1) % 4]])
    Scrap.objects.create(v="x")


def empty(apps, schema_editor):
    for n in ("Article", "Producer", "Tag", "Scrap"):
        apps.get_model("shop", n).objects.all().delete()


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_initial")]
    operations = [migrations.RunPython(fill, empty)]
