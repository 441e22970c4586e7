// Converts times from the node's clock to the machine's, and between nanoseconds and the kernel's structures.
// shared.h has the formula for the other direction.

// About 126 years. A wait that is at least this long is taken to be endless, and needs no translation. The sum of two
// such times does not overflow.
static const long forever = 4L * SECOND * SECOND;

static int read_machine(int id, struct timespec *time) {
  return sys(clock_gettime, id, time);
}

// What a clock of the machine shows when that of the node shows `on_node`. This is the inverse of `node_time`.
static long machine_time(const Setting *setting, int id, long on_node) {
  bool is_wall = is_wall_clock(id);
  long change_time = is_wall ? origin_of(id) : shared_clock->base[id] + setting->changed_at;
  long elapsed = on_node - (is_wall ? setting->wall : setting->lead) - change_time;
  double gain = elapsed < 0 ? setting->before : setting->after;
  if (is_wall) gain = shared_clock->speed_gain;

  // At the normal rate, stay with whole numbers, which are exact.
  if (gain == 0) return change_time + elapsed;

  // Rounding up keeps a wait from ending early.
  double time = elapsed / (1 + gain);
  return change_time + (time < forever ? (long)time + 1 : forever);
}

// How fast a clock of the node runs compared with the machine's, after the last change of the rate.
static double rate_of(const Setting *setting, int id) {
  return 1 + (is_wall_clock(id) ? shared_clock->speed_gain : setting->after);
}

// Whether a time of this clock that was translated with the setting `used` is wrong under `current`.
static bool is_stale(const Setting *used, const Setting *current, int id) {
  return is_wall_clock(id) ? used->wall != current->wall : used->changed_at != current->changed_at;
}

// A `struct timespec` or `struct timeval` in nanoseconds. Negative if the kernel would refuse it.
static long to_nanoseconds(const long time[2], const TimedCall *call) {
  long unit = call->has_microseconds ? 1000 : 1;
  if (time[0] < 0 || time[1] < 0 || time[1] >= SECOND / unit) return -1;
  return time[0] >= forever / SECOND ? forever : time[0] * SECOND + time[1] * unit;
}

// Writes a `struct timespec` or `struct timeval`, as the call needs it. It rounds up to the structure's unit.
static void store_nanoseconds(long time[2], double nanoseconds, const TimedCall *call) {
  long unit = call->has_microseconds ? 1000 : 1;
  if (nanoseconds < 0) nanoseconds = 0;
  long clamped = nanoseconds < forever ? nanoseconds : forever;

  time[0] = (clamped + unit - 1) / SECOND;
  time[1] = (clamped + unit - 1) % SECOND / unit;
}

// Converts nanoseconds to a double for `store_nanoseconds`. The result is at least 1, because zero would disarm a
// timer. A double has only 53 bits and may round a large value down, which would end a wait early. The shift makes up
// for that.
static double at_least_one(long nanoseconds) {
  return nanoseconds < 1 ? 1 : nanoseconds + (nanoseconds >> 52);
}
