// The vDSO that a node's programs get instead of the kernel's (vdso(7)). C libraries and Go's runtime call its three
// functions to read the time. Each reads the machine's clock, and applies the node's setting from shared.h.
//
// exec.h copies this code into each process, and no dynamic linker relocates it. So it must have no data of its own.
#include <asm/unistd.h>
#include "shared.h"

// Reads a clock of the machine through the kernel's vDSO. Where that would only make a system call, this makes the call
// itself. The seccomp filter (timed-calls.h) lets calls from this code pass, but would stop one from the kernel's vDSO.
static inline int read_machine(int id, struct timespec *time) {
  long result = __NR_clock_gettime;
  if (!shared_clock->has_no_fast_clock && id != CLOCK_REALTIME_ALARM && id != CLOCK_BOOTTIME_ALARM)
    return (*(int (**)(int, struct timespec *))KERNEL_CLOCK)(id, time);

  __asm__ volatile("syscall" : "+a"(result) : "D"(id), "S"(time) : "rcx", "r11", "memory");
  return result;
}

static inline int read_node_clock(int id, struct timespec *time) {
  long machine;
  Setting setting;
  int error = read_with_setting(id, &machine, &setting);
  if (error) return error;

  unsigned long on_node = node_time(&setting, id, machine);
  *time = (struct timespec){on_node / SECOND, on_node % SECOND};
  if (shared_clock->stage == WANTED) publish_reading();
  return 0;
}

int __vdso_clock_gettime(int id, struct timespec *time) {
  return is_faked(id) ? read_node_clock(id, time) : read_machine(id, time);
}

int __vdso_gettimeofday(struct timeval *time, struct timezone *zone) {
  struct timespec now = {0};
  read_node_clock(CLOCK_REALTIME, &now);
  if (time) *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  if (zone) *zone = (struct timezone){0};
  return 0;
}

long __vdso_time(long *seconds) {
  struct timespec now = {0};
  read_node_clock(CLOCK_REALTIME_COARSE, &now);
  if (seconds) *seconds = now.tv_sec;
  return now.tv_sec;
}
