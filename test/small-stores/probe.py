"""Correct. Leaves state outside its data folder in each life, and lists in the next life what is still there.

Each start prints a line such as `probe {"tcp-time-wait": "kept", "boot-id": "reset", ...}`, and `get probe` answers
with the same object. A kind of state is "kept" or "reset". It is "not-left" in the first life, and if the earlier life
lacked the right or the program to leave it.

The probe changes addresses, routes, packet rules and sysctls only if PROBE_CHANGES_NETWORK is set, because a local node
shares them with the whole machine. Two kinds of sockets need a client that keeps its connection open across the
restart: "tcp-fin-wait" needs an idle one, and "tcp-unsent-data" one that sends `get flood` and does not read.

`probe.py FOLDER --remove` removes the files and the shared memory that the last life has left."""
import ctypes, fcntl, json, os, secrets, shutil, socket, subprocess, sys, time
from store import *

libc = ctypes.CDLL(None, use_errno=True)
IPC_CREAT, IPC_RMID = 0o1000, 0
TIME_WAIT, FIN_WAIT2, LISTEN = 6, 5, 10

earlier = json.load(open(path("probe.json"))) if os.path.exists(path("probe.json")) else {"left": {}}
# All lives of one node use the same names, and no other node uses them.
ipc_key = earlier.get("ipc_key") or 1 + secrets.randbelow(2**30)
name = f"minos-probe-{ipc_key}"
# Whatever must stay open until the process ends.
held = []


def succeeds(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def read(file):
    with open(file) as opened:
        return opened.read()


def overwrite(file, text):
    with open(file, "w") as opened:
        opened.write(text)


# Each kind of state has a function `leave`, which raises OSError if it may not, and `is_kept`, which gets its result.
kinds = {}


def kind(title, leave, is_kept):
    kinds[title] = (leave, is_kept)


# Sockets


def own_address():
    host, port = addresses[0]
    return host, int(port)


def tcp_sockets():
    """The state and the unsent bytes of each connection at the node's port."""
    rows = [line.split() for line in read("/proc/net/tcp").splitlines()[1:]]
    ours = [row for row in rows if int(row[1].split(":")[1], 16) == own_address()[1]]
    return [(int(row[3], 16), int(row[4].split(":")[0], 16)) for row in ours if int(row[3], 16) != LISTEN]


def leave_time_wait():
    """The end of a connection that closes first stays in TIME_WAIT."""
    with socket.create_server(own_address()) as listener, socket.create_connection(listener.getsockname()) as caller:
        # Clients that wait for the node may have dialled first.
        peer = None
        while peer != caller.getsockname():
            connection, peer = listener.accept()
            connection.close()
        caller.recv(1)


def is_taken(family, address):
    with socket.socket(family) as attempt:
        try:
            attempt.bind(address)
            return False
        except OSError:
            return True


def hold_abstract_socket():
    held.append(socket.socket(socket.AF_UNIX))
    held[-1].bind("\0" + name)


kind("tcp-time-wait", leave_time_wait, lambda _: any(state == TIME_WAIT for state, _ in tcp_sockets()))
kind("tcp-fin-wait", lambda: None, lambda _: any(state == FIN_WAIT2 for state, _ in tcp_sockets()))
kind("tcp-unsent-data", lambda: None, lambda _: any(unsent > 1 for _, unsent in tcp_sockets()))
kind("tcp-port-in-use", lambda: None, lambda _: is_taken(socket.AF_INET, own_address()))
kind("abstract-socket", hold_abstract_socket, lambda _: is_taken(socket.AF_UNIX, "\0" + name))

# The configuration of the network. RFC 5737 reserves the addresses below for examples.


def require_own_network():
    if "PROBE_CHANGES_NETWORK" not in os.environ:
        raise PermissionError("the network may be the machine's own")


def output_of(command):
    program, *args = command.split()
    found = shutil.which(program, path=f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin") or program
    return subprocess.run([found, *args], capture_output=True, text=True).stdout


def configuration(title, change, listing, text):
    """Declares state that the command `change` leaves, after which the command `listing` prints `text`."""

    def leave():
        require_own_network()
        output_of(change)
        if text not in output_of(listing):
            raise PermissionError(f"{change} had no effect")

    kind(title, leave, lambda _: text in output_of(listing))


configuration("address", "ip address add 192.0.2.1/32 dev eth0", "ip address", "192.0.2.1")
configuration("route", "ip route add 198.51.100.0/24 dev eth0", "ip route", "198.51.100.0")
configuration("routing-rule", "ip rule add to 198.51.100.0/24 table 7", "ip rule", "198.51.100.0")
configuration("neighbour", "ip neighbour add 192.0.2.2 lladdr 2:0:0:0:0:2 dev eth0", "ip neighbour", "192.0.2.2")
configuration("interface", "ip link add probe0 type veth peer name probe1", "ip link", "probe0")
configuration("mtu", "ip link set eth0 mtu 1400", "ip link", "mtu 1400")
configuration("qdisc", "tc qdisc add dev eth0 root pfifo limit 777", "tc qdisc", "limit 777")
# iptables-legacy needs a lock file, by default in /run, which a minimal image lacks.
os.environ["XTABLES_LOCKFILE"] = path("xtables.lock")
for program in "iptables-nft", "iptables-legacy":
    configuration(program, f"{program} -A INPUT -s 203.0.113.1 -j DROP", f"{program} -S", "203.0.113.1")

keepalive_probes = "/proc/sys/net/ipv4/tcp_keepalive_probes"


def leave_sysctl():
    require_own_network()
    overwrite(keepalive_probes, "77")


def is_tracked(port):
    return f"sport={port} dport=9 " in read("/proc/net/nf_conntrack")


def leave_conntrack():
    require_own_network()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.sendto(b"?", ("127.0.0.1", 9))
        port = sender.getsockname()[1]
    if not is_tracked(port):
        raise OSError("the kernel tracks no connections here")
    return port


kind("sysctl", leave_sysctl, lambda _: read(keepalive_probes).strip() == "77")
kind("conntrack", leave_conntrack, is_tracked)

# Shared memory, semaphores and message queues

system_v = {
    "sysv-shared-memory": (lambda flags: libc.shmget(ipc_key, 4096, flags), lambda id: libc.shmctl(id, IPC_RMID, None)),
    "sysv-semaphore": (lambda flags: libc.semget(ipc_key, 1, flags), lambda id: libc.semctl(id, 0, IPC_RMID)),
    "sysv-message-queue": (lambda flags: libc.msgget(ipc_key, flags), lambda id: libc.msgctl(id, IPC_RMID, None)),
}
for title, (get, _) in system_v.items():
    kind(title, lambda get=get: succeeds(get(IPC_CREAT | 0o600)), lambda _, get=get: get(0) >= 0)

posix_name = f"/{name}".encode()
libc.sem_open.restype = ctypes.c_void_p
posix = {
    "posix-shared-memory": (lambda flags: libc.shm_open(posix_name, flags, 0o600), libc.shm_unlink),
    "posix-semaphore": (lambda flags: 0 if libc.sem_open(posix_name, flags, 0o600, 1) else -1, libc.sem_unlink),
    "posix-message-queue": (lambda flags: libc.mq_open(posix_name, flags, 0o600, None), libc.mq_unlink),
}
for title, (get, _) in posix.items():
    kind(title, lambda get=get: succeeds(get(os.O_CREAT | os.O_RDWR)), lambda _, get=get: get(os.O_RDWR) >= 0)

# Files outside the data folder, and locks

files = {f"file-in-{directory}": f"{directory}/{name}.file" for directory in ("/dev/shm", "/tmp", "/run")}


def leave_file(file):
    # A minimal image has no /run.
    os.makedirs(os.path.dirname(file), exist_ok=True)
    overwrite(file, "left")


for title, file in files.items():
    kind(title, lambda file=file: leave_file(file), lambda _, file=file: os.path.exists(file))


def take_locks():
    held.append(open(path("lock"), "w"))
    fcntl.flock(held[-1], fcntl.LOCK_EX | fcntl.LOCK_NB)
    fcntl.lockf(held[-1], fcntl.LOCK_EX | fcntl.LOCK_NB)


def is_locked(_):
    try:
        take_locks()
        return False
    except OSError:
        return True
    finally:
        held.pop().close()


kind("file-lock", take_locks, is_locked)

# The identity of the boot and of the process


def identity(title, reading):
    kind(title, reading, lambda before: reading() == before)


def uptime_clock(title, reading_s, tolerance_s):
    """Declares a clock that counts from the boot. The clock is kept if it implies the same boot time as before."""

    def boot_time_s():
        return time.time() - reading_s()

    kind(title, boot_time_s, lambda before: abs(boot_time_s() - before) <= tolerance_s)


def sysinfo_uptime_s():
    fields = (ctypes.c_long * 32)()
    succeeds(libc.sysinfo(fields))
    return fields[0]


identity("boot-id", lambda: read("/proc/sys/kernel/random/boot_id"))
identity("proc-stat-btime", lambda: read("/proc/stat").split("btime ")[1].split()[0])
uptime_clock("proc-uptime", lambda: float(read("/proc/uptime").split()[0]), 0.5)
# sysinfo counts whole seconds.
uptime_clock("sysinfo-uptime", sysinfo_uptime_s, 1.5)
uptime_clock("clock-boottime", lambda: time.clock_gettime(time.CLOCK_BOOTTIME), 0.5)
uptime_clock("clock-monotonic", lambda: time.clock_gettime(time.CLOCK_MONOTONIC), 0.5)
# The process ids are kept if the kernel counts on from the earlier life. A new container begins again at 1.
kind("process-ids", os.getpid, lambda before: os.getpid() != before and max(os.getpid(), before) > 100)


def find_state():
    found = dict.fromkeys(kinds, "not-left")
    for title, left in earlier["left"].items():
        _, is_kept = kinds[title]
        found[title] = "kept" if is_kept(left) else "reset"
    return found


def leave_state():
    left = {}
    for title, (leave, _) in kinds.items():
        try:
            left[title] = leave()
        except OSError:
            pass

    overwrite(path("probe.new"), json.dumps({"ipc_key": ipc_key, "left": left}))
    sync("probe.new")
    os.rename(path("probe.new"), path("probe.json"))
    sync(".")


def remove_state():
    for get, remove in system_v.values():
        remove(get(0))
    for _, unlink in posix.values():
        unlink(posix_name)
    for file in filter(os.path.exists, files.values()):
        os.unlink(file)


class Probe(Store):
    def __init__(self):
        super().__init__()
        self.found = json.dumps(find_state())
        print("probe", self.found, flush=True)
        leave_state()

    def get(self, key):
        if key == "flood":
            # The answer is larger than all buffers on the way to the client.
            return json.dumps("x" * (64 << 20))
        return self.found if key == "probe" else super().get(key)


if sys.argv[2] == "--remove":
    remove_state()
else:
    serve(Probe())
