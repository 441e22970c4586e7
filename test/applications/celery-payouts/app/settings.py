"""This module reads the settings from the environment."""
import os

DATABASE_URL = os.environ["DATABASE_URL"]
BROKER_URL = os.environ["BROKER_URL"]
BANK_URL = os.environ["BANK_URL"]
FLAWS = set(os.environ.get("FLAWS", "none").split("+"))


def flaw(name):
    return name in FLAWS or "all" in FLAWS
