"""Correct. It never calls fsync for a write, because its log is open with O_DIRECT and O_DSYNC."""
from blocks import *


class Direct(Blocks):
    def save(self, offset, length):
        pass


serve(Direct(os.O_DIRECT | os.O_DSYNC))
