from django.db import models
from django.db.models import Q, F
import uuid


class Maker(models.Model):
    name = models.CharField(max_length=200, unique=True)
    country = models.CharField(max_length=2, blank=True, default="DE")
    founded = models.DateField(null=True)

    class Meta:
        db_table = "makers"


class Tag(models.Model):
    word = models.SlugField(max_length=80)


class Item(models.Model):
    id = models.BigAutoField(primary_key=True)
    title = models.CharField(max_length=300, db_index=True)
    code = models.CharField(max_length=20, unique=True, null=True)
    price = models.DecimalField(max_digits=12, decimal_places=3, default=0)
    stock = models.PositiveIntegerField(default=0)
    maker = models.ForeignKey(Maker, on_delete=models.CASCADE, null=True, related_name="items")
    tags = models.ManyToManyField(Tag, through="Label")
    extra = models.JSONField(default=dict)
    public_id = models.UUIDField(default=uuid.uuid4, unique=True, editable=False)
    active = models.BooleanField(default=True)
    weight = models.FloatField(null=True)
    noted = models.TextField(blank=True, default="")
    made = models.DateTimeField(auto_now_add=True)
    long = models.BigIntegerField(default=0)

    class Meta:
        unique_together = [("title", "maker")]
        indexes = [
            models.Index(fields=["-price", "title"], name="item_price_title"),
            models.Index(fields=["stock"], name="item_low", condition=Q(stock__lt=10)),
        ]
        constraints = [
            models.CheckConstraint(check=Q(price__gte=0), name="price_not_negative"),
            models.UniqueConstraint(fields=["title"], condition=Q(active=True), name="one_active_title"),
            models.UniqueConstraint(fields=["code", "price"], name="code_price"),
            models.CheckConstraint(check=Q(stock__lte=F("long")) | Q(long=0), name="stock_long"),
        ]


class Label(models.Model):
    item = models.ForeignKey(Item, on_delete=models.CASCADE)
    tag = models.ForeignKey(Tag, on_delete=models.PROTECT)
    rank = models.SmallIntegerField(default=1)


class Order(models.Model):
    item = models.OneToOneField(Item, on_delete=models.SET_NULL, null=True)
    buyers = models.ManyToManyField("auth.User")
    span = models.DurationField(null=True)
    photo = models.BinaryField(null=True)
    at = models.TimeField(null=True)
    ip = models.GenericIPAddressField(null=True)
    parent = models.ForeignKey("self", null=True, on_delete=models.CASCADE)
