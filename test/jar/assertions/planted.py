#!/usr/bin/env python3
"""Fails one assertion in its first life and another in each later one, and then becomes Jar."""
import os, sys

here = os.path.dirname(__file__)
sys.path.insert(0, os.path.join(here, "site"))
from antithesis.assertions import always, reachable, sometimes

marker = os.path.join(sys.argv[1], "started")
is_first = not os.path.exists(marker)
os.makedirs(marker, exist_ok=True)
reachable("the node starts", {"timeout": float("inf")})
sometimes(False, "the moon is full", {})
always(not is_first, "this is not the first life", {"life": 1})
always(is_first, "this is the first life", {})
os.execv(os.path.join(here, "plain"), sys.argv)
