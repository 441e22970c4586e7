// changes CASE: prints "ready", and after that what it has seen. All times are milliseconds of its own clocks.
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

static long now_ns(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return now.tv_sec * 1000000000 + now.tv_nsec;
}

static long began;
static void begin(void) { puts("ready"); }
static void end(void) { printf("%ld\n", (now_ns(CLOCK_MONOTONIC) - began) / 1000000); }
static void ignore(int signal) {}
static void read_timer(int file) { (void)!read(file, &(long){0}, 8); }

// Counts the readings that lie before an earlier one of any thread.
static void *compare_readings(void *clock) {
  static long latest[12], steps_back;
  while (now_ns(CLOCK_MONOTONIC) - began < 3000000000) {
    long before = __atomic_load_n(&latest[(long)clock], __ATOMIC_SEQ_CST), now = now_ns((long)clock);
    if (now < before) __atomic_add_fetch(&steps_back, 1, __ATOMIC_SEQ_CST);
    __atomic_store_n(&latest[(long)clock], now, __ATOMIC_SEQ_CST);
  }
  return &steps_back;
}

// Sets one timer again and again, while other threads and the tracer do the same.
static void *set_timer(void *file) {
  while (now_ns(CLOCK_MONOTONIC) - began < 2000000000) {
    timerfd_settime((long)file, 0, &(struct itimerspec){.it_value = {0, 300000000}}, NULL);
    if (!fork()) execl("/bin/true", "true", NULL), _exit(1);
    wait(NULL);
  }
  return NULL;
}

int main(int count, char **words) {
#define CASE(name) if (!strcmp(words[1], name))
  setvbuf(stdout, NULL, _IONBF, 0);
  struct timespec later = {time(NULL) + 600};
  pthread_t threads[4];
  began = now_ns(CLOCK_MONOTONIC);
  CASE("sleep until") begin(), clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &later, NULL), end();
  CASE("timer until") {
    int file = timerfd_create(CLOCK_REALTIME, 0);
    timerfd_settime(file, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = later}, NULL);
    begin(), read_timer(file), end();
  }
  CASE("sleep") begin(), sleep(2), end();
  CASE("epoll") begin(), epoll_wait(epoll_create1(0), &(struct epoll_event){0}, 1, 2000), end();
  CASE("alarm") signal(SIGALRM, ignore), alarm(2), begin(), pause(), end();
  CASE("interval") {
    int file = timerfd_create(CLOCK_MONOTONIC, 0);
    timerfd_settime(file, 0, &(struct itimerspec){{0, 200000000}, {0, 200000000}}, NULL);
    begin();
    for (int tick = 0; tick < 10; tick++) read_timer(file);
    end();
  }
  CASE("socket") {
    int ends[2];
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 2}, sizeof(struct timeval));
    puts("ready"), sleep(1);
    began = now_ns(CLOCK_MONOTONIC), recv(ends[0], words[1], 1, 0), end();
  }
  CASE("inherited") {
    int file = timerfd_create(CLOCK_MONOTONIC, 0);
    timerfd_settime(file, 0, &(struct itimerspec){.it_value = {2, 0}}, NULL);
    if (!fork()) begin(), read_timer(file), end();
  }
  CASE("unread") {
    long count, file = timerfd_create(CLOCK_MONOTONIC, 0);
    timerfd_settime(file, 0, &(struct itimerspec){{0, 10000000}, {0, 10000000}}, NULL);
    usleep(500000), begin(), usleep(300000), (void)!read(file, &count, 8), printf("%ld\n", count);
  }
  CASE("undisturbed") {
    // Neither the end of a child, which is ignored, nor the new time-out of the socket may fail the wait.
    int ends[2];
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 60}, sizeof(struct timeval));
    if (!fork()) usleep(200000), _exit(0);
    if (!fork()) usleep(1000000), (void)!write(ends[1], "x", 1), _exit(0);
    begin(), printf("%ld\n", recv(ends[0], words[1], 1, 0));
  }
  CASE("handler") {
    // The handler ends the first sleep. The second one is new, and must not take over the end of the first.
    struct timespec left;
    signal(SIGALRM, ignore), ualarm(500000, 0), begin();
    for (int round = 0; round < 2; round++) nanosleep(&(struct timespec){1, 500000000}, &left);
    end(), printf("%ld\n", left.tv_sec * 1000 + left.tv_nsec / 1000000);
  }
  CASE("never back") {
    static const long clocks[] = {CLOCK_MONOTONIC, CLOCK_MONOTONIC, CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME};
    void *steps_back;
    begin();
    for (int index = 0; index < 4; index++) pthread_create(&threads[index], NULL, compare_readings, (void *)clocks[index]);
    for (int index = 0; index < 4; index++) pthread_join(threads[index], &steps_back);
    printf("%ld\n", *(long *)steps_back);
  }
  CASE("contended") {
    long file = timerfd_create(CLOCK_MONOTONIC, 0);
    begin();
    for (int index = 0; index < 4; index++) pthread_create(&threads[index], NULL, set_timer, (void *)file);
    for (int index = 0; index < 4; index++) pthread_join(threads[index], NULL);
    read_timer(file), end();
  }
  CASE("hidden") prctl(PR_SET_DUMPABLE, 0), usleep(100000);
  CASE("tracer") ptrace(PTRACE_TRACEME, 0, 0, 0);
  CASE("ring") return syscall(SYS_io_uring_setup, 1, (char[120]){0}) < 0 && errno == ENOSYS;
}
