// Gives a node a clock of its own, whatever the language of its programs. docs/faults.md describes it for users.
//
// Two things must agree for that:
//
// - Readings. Programs read the time through the vDSO, a small library that the kernel maps into each process. Each
//   program of the node gets our vDSO instead (exec.h, vdso.c), which applies the node's offset and rate (shared.h).
// - Waits. A program that sleeps until 12:00 by its own clock hands that time to the kernel, which uses the machine's.
//   So a seccomp filter stops each call that carries a time (timed-calls.h), and the tracer translates the time
//   (waits.h, timers.h).
//
// ../tracer.h has the tracer's main loop. This file has the requests of Minos about the clock.
#include <asm/ptrace.h>
#include <linux/capability.h>
#include <linux/elf.h>
#include <linux/futex.h>
#include <linux/ptrace.h>
#include <linux/shm.h>
#include <linux/timex.h>
#include "shared.h"
#include "timed-calls.h"
#include "threads.h"
#include "times.h"
#include "exec.h"
#include "timers.h"
#include "waits.h"

// The request "make-clock HAS_RATE LEAD SPEED ORIGIN" creates the shared memory. HAS_RATE is 1 if the monotonic clock
// may get another rate, and LEAD says how many microseconds it is ahead already. Both clocks begin to run SPEED times
// as fast as the machine's. The time of day has done so since ORIGIN, in microseconds of Unix time.
static void make_clock(const char *details) {
  has_rate = parse_number(&details);

  // A node that starts as root may switch to another user, whose processes must attach the segment too. So only for
  // root, the segment is open to all users.
  segment = check_or_exit(sys(shmget, IPC_PRIVATE, sizeof(SharedClock), sys(geteuid, 0) == 0 ? 0666 : 0600),
                          "get memory for the clock");
  long attached = sys(shmat, segment, shared_clock);
  // This only marks the segment. Linux removes it when its last user has gone, and lets others attach it until then.
  sys(shmctl, segment, IPC_RMID);
  check_or_exit(attached, "map the clock");

  for (int id = 0; id < CLOCK_COUNT; id++) {
    // `base` says how far each clock is ahead of CLOCK_MONOTONIC. A variant of another clock gets that clock's base.
    int same_as = id;
    if (id == CLOCK_BOOTTIME_ALARM) same_as = CLOCK_BOOTTIME;
    else if (id == CLOCK_MONOTONIC_COARSE) same_as = CLOCK_MONOTONIC;
    if (same_as != CLOCK_MONOTONIC) shared_clock->base[id] = machine_now(same_as) - machine_now(CLOCK_MONOTONIC);
  }

  long lead = parse_number(&details) * 1000;
  double gain = parse_number(&details) - 1;
  shared_clock->setting = (Setting){0, gain == 0 ? 0 : machine_now(CLOCK_MONOTONIC), lead, gain, gain};
  shared_clock->speed_gain = gain;
  has_speed = gain > 0;
  shared_clock->origin = parse_number(&details) * 1000;
  shared_clock->stage = WANTED;
}

// Appends the three fields of a reading in microseconds, each followed by a space.
static void append_reading(Text *result, Reading reading) {
  long fields[] = {reading.machine, reading.lead, reading.wall};
  for (int index = 0; index < COUNT(fields); index++) {
    append_text(result, fields[index] < 0 ? "-" : "");
    append_number(result, __builtin_labs(fields[index]) / 1000);
    append_text(result, " ");
  }
}

// The request "set-clock OFFSET RATE": how many microseconds the time of day is ahead, and the rate of the monotonic
// clock in millionths. The answer is the reading at the moment from which the setting holds.
static void set_clock(Text *result, const char *details) {
  Setting next = shared_clock->setting;
  next.wall = parse_number(&details) * 1000;
  // The gain is the rate minus 1, as in the fields `before` and `after` of a `Setting`.
  double gain = parse_number(&details) / 1e6 - 1;

  // A setting describes only one change of the rate. So before another change, wait until all clocks are past the last
  // one. The coarse clock lags the most.
  while (gain != next.after && machine_now(CLOCK_MONOTONIC_COARSE) < next.changed_at + MILLISECOND) sleep_ms(5);

  // The version becomes odd, which makes readers wait, before the time of the change is chosen. So no reader can apply
  // the old rate to a time after the change, however long this process is delayed in between.
  __sync_fetch_and_add(&shared_clock->version, 1);
  if (gain != next.after) {
    long change_time = machine_now(CLOCK_MONOTONIC) + RATE_DELAY_NS;
    // The two settings round differently, which could set a coarse clock back by a nanosecond. Adding 3 prevents that.
    next = (Setting){next.wall, change_time, node_time(&next, CLOCK_MONOTONIC, change_time) - change_time + 3,
                     next.after, gain};
  }
  shared_clock->setting = next;
  __sync_fetch_and_add(&shared_clock->version, 1);

  long change_time = next.changed_at > machine_now(CLOCK_MONOTONIC) ? next.changed_at : machine_now(CLOCK_MONOTONIC);
  append_reading(result,
                 (Reading){change_time, node_time(&next, CLOCK_MONOTONIC, change_time) - change_time, next.wall});
}

// The request "show-clock" is answered with "MACHINE LEAD OFFSET READER": the fields of a `Reading`, and who took it.
// READER is `node` for the node's first reading since the previous request. If the node has not read its clock since
// then, the interceptor takes a reading itself, and READER is `interceptor`.
static void show_clock(Text *result) {
  bool is_from_node = shared_clock->stage == TAKEN;
  append_reading(result, is_from_node ? shared_clock->reading : read_both_clocks());
  append_text(result, is_from_node ? "node" : "interceptor");
  shared_clock->stage = WANTED;
}
