// Gives a process a new boot time, by means of a time namespace (time_namespaces(7)).
//
// Such a namespace adds an offset to CLOCK_BOOTTIME, and another one to CLOCK_MONOTONIC and its variants. The kernel
// applies the offsets everywhere: to readings and timers, to /proc/uptime, to `btime` in /proc/stat and to sysinfo(2).
// Each start of a node makes a namespace of its own, but all starts within one boot use the same offsets.

static const long SECOND = 1000000000, MILLISECOND = 1000000;
static const char offsets_path[] = "/proc/self/timens_offsets";

// What the two clocks of the real machine show at the moment of a boot, in nanoseconds.
typedef struct {
  long monotonic, boottime;
} BootTime;

static long read_clock(int id) {
  struct timespec time = {0};
  sys(clock_gettime, id, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

// Reads a clock of the real machine, although this process may itself be in a time namespace. `name` is what
// `offsets_path` calls the clock, in a line "NAME SECONDS NANOSECONDS".
static long read_machine_clock(int id, const char *name) {
  Text offsets;
  read_text(&offsets, offsets_path);
  const char *cursor = skip_past(offsets.bytes, name) ?: "";

  while (*cursor == ' ') cursor++;
  long seconds = parse_number(&cursor);
  while (*cursor == ' ') cursor++;
  long nanoseconds = parse_number(&cursor);
  return read_clock(id) - seconds * SECOND - nanoseconds;
}

// Chooses the moment of the next boot, and returns in how many nanoseconds a process may enter it.
//
// /proc/stat rounds the boot time down to a second. So the boot is put just after the next whole second, which makes it
// later than the previous boot and than all that the node has written, as on a real machine. The margin before the boot
// keeps rounding errors within that second. The margin after it keeps the coarse clocks, which lag, above zero.
static long choose_boot_time(BootTime *boot) {
  long margin = 20 * MILLISECOND;
  long until_boot = SECOND - read_clock(CLOCK_REALTIME) % SECOND + margin;

  boot->monotonic = read_machine_clock(CLOCK_MONOTONIC, "monotonic") + until_boot;
  boot->boottime = read_machine_clock(CLOCK_BOOTTIME, "boottime") + until_boot;
  return until_boot + margin;
}

// Appends the line that makes a clock show zero when the machine's shows `at_boot`. The nanoseconds of an offset must
// not be negative, so the seconds are rounded away from zero.
static void append_offset(Text *offsets, const char *name, long at_boot) {
  long seconds = (at_boot + SECOND - 1) / SECOND;
  append_text(offsets, name);
  append_text(offsets, " -");
  append_number(offsets, seconds);
  append_text(offsets, " ");
  append_number(offsets, seconds * SECOND - at_boot);
  append_text(offsets, "\n");
}

// Makes a time namespace for this boot, and returns a descriptor of it or the negative errno.
//
// Setting the offsets takes CAP_SYS_TIME, with which a process could also set the clock of the real machine. No
// container should have that, so the namespace is made inside a new user namespace, where the capability is harmless.
static long make_time_namespace(const BootTime *boot) {
  // A process that has changed its user may not write to its own files in /proc, unless it asks for that.
  sys(prctl, PR_SET_DUMPABLE, 1);
  long result = sys(unshare, CLONE_NEWUSER | CLONE_NEWTIME);
  // On a machine that forbids user namespaces, root may still have the capability.
  if (result < 0) result = sys(unshare, CLONE_NEWTIME);
  if (result < 0) return result;

  Text offsets;
  truncate_text(&offsets, 0);
  append_offset(&offsets, "monotonic", boot->monotonic);
  append_offset(&offsets, "boottime", boot->boottime);
  result = write_file(offsets_path, 0, offsets.bytes, offsets.length);
  if (result < 0) return result;

  return sys(openat, AT_FDCWD, "/proc/self/ns/time_for_children", O_RDONLY | O_CLOEXEC);
}

// Moves this process into a time namespace for the boot. Returns 0 or the negative errno.
static long enter_boot_time(const BootTime *boot) {
  long page = sys(mmap, NULL, sizeof(long), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1);
  if (page < 0) return page;
  volatile long *namespace = (long *)page;
  *namespace = -ECHILD;

  // A child makes the namespace, because no process can leave a user namespace again. The two share their descriptors.
  long child = sys(clone, CLONE_FILES);
  if (child < 0) return child;
  if (child == 0) {
    *namespace = make_time_namespace(boot);
    sys(exit_group, 0);
  }

  while (sys(wait4, child, NULL, __WALL) == -EINTR) continue;
  return *namespace < 0 ? *namespace : sys(setns, *namespace, CLONE_NEWTIME);
}
