"""The models for Django's example in ddb-connect(7), whose files are in the working directory."""

import os
import runpy

import django
from django.conf import settings
from django.db import models

settings.configure(DATABASES=runpy.run_path("settings.py")["DATABASES"])
django.setup()


class Account(models.Model):
    id = models.IntegerField(primary_key=True)
    total = models.IntegerField()

    class Meta:
        app_label = "bank"
        db_table = "accounts"


class Request(models.Model):
    id = models.TextField(primary_key=True)

    class Meta:
        app_label = "bank"
        db_table = "requests"


runpy.run_path("with_django.py", {"Account": Account, "Request": Request})["deposit"](os.environ["KEY"])
