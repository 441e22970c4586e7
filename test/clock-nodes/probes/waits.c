#define _GNU_SOURCE
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { WAIT_MS = 900 };

static struct timespec soon(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  long ns = now.tv_nsec + WAIT_MS * 1000000L;
  return (struct timespec){now.tv_sec + ns / 1000000000, ns % 1000000000};
}

static void on_timerfd(clockid_t clock) {
  int file = timerfd_create(clock, 0);
  struct itimerspec once = {.it_value = soon(clock)};
  timerfd_settime(file, TFD_TIMER_ABSTIME, &once, NULL);
  poll(&(struct pollfd){file, POLLIN}, 1, -1);
}

static void on_condition(clockid_t clock) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  struct timespec end = soon(clock);
  pthread_mutex_lock(&mutex);
  pthread_cond_clockwait(&condition, &mutex, clock, &end);
}

static void ignore(int signal) {}

int main(void) {
  setvbuf(stdout, NULL, _IONBF, 0);
  // This reading goes past the vDSO. The deadlines below come from it.
  printf("%ld\n", syscall(SYS_time, NULL));
  usleep(WAIT_MS * 1000);
  puts("usleep");
  poll(NULL, 0, WAIT_MS);
  puts("poll");
  struct timeval span = {.tv_usec = WAIT_MS * 1000};
  select(0, NULL, NULL, NULL, &span);
  puts("select");
  struct epoll_event event;
  epoll_wait(epoll_create1(0), &event, 1, WAIT_MS);
  puts("epoll_wait");
  signal(SIGALRM, ignore);
  ualarm(WAIT_MS * 1000, 0);
  pause();
  puts("setitimer");
  on_timerfd(CLOCK_MONOTONIC);
  puts("timerfd");
  on_condition(CLOCK_MONOTONIC);
  puts("condition");
  on_timerfd(CLOCK_REALTIME);
  puts("timerfd by the time of day");
  on_condition(CLOCK_REALTIME);
  puts("condition by the time of day");
  sem_t semaphore;
  struct timespec end = soon(CLOCK_REALTIME);
  sem_init(&semaphore, 0, 0);
  sem_timedwait(&semaphore, &end);
  puts("semaphore by the time of day");
  end = soon(CLOCK_REALTIME);
  clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &end, NULL);
  puts("sleep by the time of day");
}
