// The clock of a node, in memory that all its processes share with the interceptor.
//
// The interceptor writes a `Setting` here. Two readers apply it to the machine's time, which is what the kernel's
// clocks show, and get the node's time: our vDSO, which replaces the kernel's in each program of the node (vdso.c), and
// the tracer, which translates the node's time-outs with ptrace (../tracer.h).
//
// All times are in nanoseconds. With the machine's monotonic time t:
//
//   time of day = d + wall + (d - origin) * speed_gain,  where d is the machine's time of day
//   monotonic   = t + lead + (t - changed_at) * (before if t < changed_at, or else after)
#include <linux/time.h>

// CLOCK_COUNT is the number of ids of Linux's fixed clocks, from CLOCK_REALTIME to CLOCK_TAI.
enum { SECOND = 1000000000, MILLISECOND = 1000000, CLOCK_COUNT = 12, MAX_THREADS = 16384 };

typedef struct {
  // How far the time of day is ahead.
  long wall;
  // The rate of the monotonic clock last changed when the machine's monotonic clock showed `changed_at`. At that
  // moment, the node's monotonic clock was ahead by `lead`.
  long changed_at, lead;
  // The rate minus 1, before and after that change. Both exceed -1, so the clock never goes back.
  double before, after;
} Setting;

// One reading of the clocks: the machine's monotonic time, how far the node's monotonic time is ahead of it (`lead`),
// and how far the node's time of day is ahead of what the speed of the run alone would make it (`wall`).
typedef struct {
  long machine, lead, wall;
} Reading;

// Room for the translated times of one thread. The tracer points the thread's system call at this copy, so that the
// program's own memory stays as it is. `interval` and `value` form a `struct itimerspec`, and a plain time-out uses
// only `value`. `old` is where the kernel writes the previous setting of a timer.
typedef struct {
  long interval[2], value[2], old[4];
} Slot;

typedef struct {
  // Odd while the interceptor changes the setting, as in a seqlock.
  long version;
  Setting setting;
  // How far each clock of the machine is ahead of its CLOCK_MONOTONIC.
  long base[CLOCK_COUNT];
  // The speed of the run minus 1, and the machine's time of day from which the nodes' one has run at that speed. Both
  // are the same for all nodes and never change, so the nodes agree on the time of day, also after a restart.
  double speed_gain;
  long origin;
  // Set if the kernel's vDSO makes a system call for each reading on this machine. Ours then makes the call itself.
  bool has_no_fast_clock;

  // Minos sets the stage to WANTED to ask for a reading. The next process of the node that reads a clock sets it to
  // TAKING, writes `reading`, and sets it to TAKEN. That reading proves that the node has seen a fault of its clock.
  enum { TAKEN, WANTED, TAKING } stage;

  Reading reading;
  // One slot for each entry of the tracer's table of threads (threads.h).
  Slot slots[MAX_THREADS];
} SharedClock;

// Each process has our vDSO at this fixed address. It lies in a range that AddressSanitizer and similar tools leave
// free.
#define VDSO_ADDRESS 0x7e9000000000L
#define VDSO_BYTES 0x2000
// The last word of that mapping holds the address of the kernel's __vdso_clock_gettime. The word before it holds an
// instruction `syscall`. The tracer points a stopped thread at that instruction, to make the thread execute a system
// call of the tracer's choice (threads.h). The shared clock is mapped right behind the vDSO.
#define KERNEL_CLOCK (VDSO_ADDRESS + VDSO_BYTES - 8)
#define SYSCALL_INSTRUCTION (VDSO_ADDRESS + VDSO_BYTES - 16)
#define shared_clock ((volatile SharedClock *)(VDSO_ADDRESS + VDSO_BYTES))

// Sets of clocks, with one bit for each id.
#define BIT(id) (1 << CLOCK_##id)
#define WALL_CLOCKS (BIT(REALTIME) | BIT(REALTIME_COARSE) | BIT(REALTIME_ALARM) | BIT(TAI))
#define MONOTONIC_CLOCKS \
  (BIT(MONOTONIC) | BIT(MONOTONIC_RAW) | BIT(MONOTONIC_COARSE) | BIT(BOOTTIME) | BIT(BOOTTIME_ALARM))

static inline bool is_wall_clock(unsigned id) {
  return id < CLOCK_COUNT && WALL_CLOCKS >> id & 1;
}

// Whether the node has its own version of this clock. The other clocks count processor time or belong to a device, and
// are left as they are.
static inline bool is_faked(unsigned id) {
  return id < CLOCK_COUNT && (WALL_CLOCKS | MONOTONIC_CLOCKS) >> id & 1;
}

// Reads a clock of the machine. vdso.c and times.h each define this in their own way.
static int read_machine(int id, struct timespec *time);

static inline long machine_now(int id) {
  struct timespec time = {0};
  read_machine(id, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

// What a clock of the time of day showed at the origin. Only CLOCK_TAI differs from the others, by its leap seconds.
static inline long origin_of(int id) {
  return shared_clock->origin + (id == CLOCK_TAI ? shared_clock->base[id] - shared_clock->base[CLOCK_REALTIME] : 0);
}

// How much the speed of the run has added to a time of day when the machine's shows `machine`.
static inline long gained_by_speed(int id, long machine) {
  return (machine - origin_of(id)) * shared_clock->speed_gain;
}

// What a clock of the node shows when that of the machine shows `machine`.
static inline long node_time(const Setting *setting, int id, long machine) {
  if (is_wall_clock(id)) return machine + gained_by_speed(id, machine) + setting->wall;
  long elapsed = machine - shared_clock->base[id] - setting->changed_at;
  return machine + setting->lead + (long)(elapsed * (elapsed < 0 ? setting->before : setting->after));
}

// Reads a clock of the machine, and the setting that was in force then. Returns 0 or the negative errno.
static inline int read_with_setting(int id, long *machine, Setting *setting) {
  // Try again until the interceptor has not changed the setting meanwhile.
  for (;; __builtin_ia32_pause()) {
    long version = shared_clock->version;
    struct timespec time;
    int error = read_machine(id, &time);
    if (error) return error;
    *setting = shared_clock->setting;
    *machine = time.tv_sec * SECOND + time.tv_nsec;
    if (!(version & 1) && version == shared_clock->version) return 0;
  }
}

static inline Reading read_both_clocks(void) {
  Setting setting = {0};
  long machine = 0;
  long wall = machine_now(CLOCK_REALTIME);
  read_with_setting(CLOCK_MONOTONIC, &machine, &setting);

  long lead = node_time(&setting, CLOCK_MONOTONIC, machine) - machine;
  long wall_offset = node_time(&setting, CLOCK_REALTIME, wall) - wall - gained_by_speed(CLOCK_REALTIME, wall);
  return (Reading){machine, lead, wall_offset};
}

// Leaves a reading in the shared clock, if one is wanted and no other thread is doing so.
static void publish_reading(void) {
  if (!__sync_bool_compare_and_swap(&shared_clock->stage, WANTED, TAKING)) return;
  shared_clock->reading = read_both_clocks();
  shared_clock->stage = TAKEN;
}
