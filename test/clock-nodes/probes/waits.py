import threading
import time

print(int(time.time()), flush=True)
time.sleep(0.9)
print("sleep", flush=True)
# Python 3.11 uses the monotonic clock here. Older releases use the time of day.
threading.Event().wait(0.9)
print("Event.wait", flush=True)
