// Does all that could go wrong under breakpoints, and checks its own results. Several threads call the same function,
// one of them with all signals blocked, while signals arrive and children fork and execute. The program ends with 0 at
// SIGTERM, and otherwise only after a mistake. With the argument `traps`, it also handles traps of its own.
#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static volatile sig_atomic_t is_stopping;

static long triple(long number) {
  return 3 * number;
}

static void on_signal(int signal) {
  if (signal == SIGTERM) is_stopping = 1;
}

static void *calculate(void *blocked) {
  pthread_sigmask(SIG_BLOCK, blocked, NULL);
  for (long number = 0;; number++) {
    assert(triple(number) == 3 * number);
    if (number % 10000 == 0) usleep(500);
  }
}

static void only_in_child(int round) {
  if (round % 2) execl("/proc/self/exe", "busy", "child", NULL);
  _exit(triple(0));
}

static int only_at_stop(void) {
  return 0;
}

int main(int count, char **arguments) {
  if (count > 1 && strcmp(arguments[1], "child") == 0) return triple(0);
  signal(SIGTERM, on_signal);
  signal(SIGUSR1, on_signal);
  if (count > 1) signal(SIGTRAP, on_signal);

  static sigset_t all;
  sigfillset(&all);
  pthread_t threads[4];
  for (int index = 0; index < 4; index++) pthread_create(&threads[index], NULL, calculate, index ? NULL : &all);
  puts("ready");
  fflush(stdout);

  for (int round = 0, status; !is_stopping; round++) {
    if (count > 1) __asm__ volatile("int3");
    pthread_kill(threads[round % 4], SIGUSR1);
    if (fork() == 0) only_in_child(round);
    assert(wait(&status) > 0 && status == 0);
    usleep(5000);
  }
  return only_at_stop();
}
