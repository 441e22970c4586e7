"""A correct store, beside which a shell loop keeps the command in VARIANT running. The workers are in workers/."""
import subprocess
from kit import *

if IS_NODE:
    folder = os.path.join(os.path.dirname(os.path.abspath(__file__)), "workers")
    subprocess.Popen(["sh", "-c", f"ulimit -c 0; while :; do {VARIANT}; sleep 0.1; done"], cwd=folder)
registers()
