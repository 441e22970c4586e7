"""Wrong: every third cluster dies of a mistake during its first start, and a supervisor hides that with a second try."""
import os, subprocess, sys, time
from store import Store, is_unlucky_cluster

if is_unlucky_cluster():
    first_try = os.path.join(os.path.dirname(__file__), "first_start_fails.py")
    subprocess.run([sys.executable, "-BS", first_try, *sys.argv[1:]])
    time.sleep(2)
Store().serve()
