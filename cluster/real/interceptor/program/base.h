// The little of a C library that the interceptor needs: system calls, strings and error messages.
//
// The interceptor must run in any container image, whatever C library that has, so it is linked with none. The program
// is one translation unit: interceptor.c includes the headers in order, and each may use what the earlier ones define.
#include <asm/stat.h>
#include <asm/unistd.h>
#include <linux/audit.h>
#include <linux/errno.h>
#include <linux/fcntl.h>
#include <linux/filter.h>
#include <linux/ioctl.h>
#include <linux/limits.h>
#include <linux/mman.h>
#include <linux/poll.h>
#include <linux/prctl.h>
#include <linux/resource.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <linux/signal.h>
#include <linux/signalfd.h>
#include <linux/stat.h>
#include <linux/time.h>
#include <linux/uio.h>
#include <linux/un.h>
#include <linux/wait.h>
#include <stddef.h>

// For each architecture: the entry point, which passes the initial stack to `begin`, and the system call instruction.
#if defined(__x86_64__)
#define OWN_ARCHITECTURE AUDIT_ARCH_X86_64
__asm__(".text\n.globl _start\n_start: mov %rsp, %rdi\ncall begin");

static long raw_syscall(long number, long a, long b, long c, long d, long e, long f) {
  register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
  __asm__ volatile("syscall"
                   : "+a"(number)
                   : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                   : "rcx", "r11", "memory");
  return number;
}
#elif defined(__aarch64__)
#define OWN_ARCHITECTURE AUDIT_ARCH_AARCH64
__asm__(".text\n.globl _start\n_start: mov x0, sp\nbl begin");

static long raw_syscall(long number, long a, long b, long c, long d, long e, long f) {
  register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c;
  register long x3 __asm__("x3") = d, x4 __asm__("x4") = e, x5 __asm__("x5") = f;
  __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5) : "memory");
  return x0;
}
#endif

// Makes a system call, as in `sys(close, file)`. Missing arguments are zero. A failure returns the negative errno.
#define sys(name, ...) SYSCALL_OF_SIX(__NR_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)
#define SYSCALL_OF_SIX(n, a, b, c, d, e, f, ...) \
  raw_syscall(n, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

// The compiler may emit calls of memset and memcpy by itself, so they must exist.
void *memset(void *to, int byte, size_t count) {
  while (count--) ((char *)to)[count] = byte;
  return to;
}

void *memcpy(void *to, const void *from, size_t count) {
  while (count--) ((char *)to)[count] = ((const char *)from)[count];
  return to;
}

static bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

static bool is_lower(char c) {
  return c >= 'a' && c <= 'z';
}

static bool is_upper(char c) {
  return c >= 'A' && c <= 'Z';
}

static bool is_alphanumeric(char c) {
  return is_digit(c) || is_lower(c) || is_upper(c);
}

// Returns the text that follows the prefix, or null if the text does not begin with it.
static const char *skip_prefix(const char *text, const char *prefix) {
  while (*prefix)
    if (*text++ != *prefix++) return NULL;
  return text;
}

// Returns the text that follows the first occurrence of `part`, or null if there is none.
static const char *skip_past(const char *text, const char *part) {
  while (*text && !skip_prefix(text, part)) text++;
  return skip_prefix(text, part);
}

static bool strings_equal(const char *first, const char *second) {
  const char *rest = skip_prefix(first, second);
  return rest && !*rest;
}

// A null-terminated string in a buffer of fixed size. Bytes that do not fit are dropped.
typedef struct {
  int length;
  char bytes[PATH_MAX];
} Text;

static void truncate_text(Text *text, int length) {
  text->length = length;
  text->bytes[length] = 0;
}

static void append_byte(Text *text, char byte) {
  if (text->length == PATH_MAX - 1) return;
  text->bytes[text->length] = byte;
  truncate_text(text, text->length + 1);
}

static void append_text(Text *text, const char *suffix) {
  while (*suffix) append_byte(text, *suffix++);
}

static void set_text(Text *text, const char *content) {
  truncate_text(text, 0);
  append_text(text, content);
}

static void append_number(Text *text, unsigned long number) {
  if (number > 9) append_number(text, number / 10);
  append_byte(text, '0' + number % 10);
}

// Parses a decimal number, and moves the cursor past it and past one space after it.
static long parse_number(const char **cursor) {
  long number = 0;
  long sign = 1;
  if (**cursor == '-') {
    ++*cursor;
    sign = -1;
  }

  while (is_digit(**cursor)) number = number * 10 + *(*cursor)++ - '0';
  if (**cursor == ' ') ++*cursor;
  return sign * number;
}

// Constants of sockets that only a C library defines.
enum { AF_UNIX = 1, SOCK_STREAM = 1, SOL_SOCKET = 1, SCM_RIGHTS = 1, MSG_DONTWAIT = 0x40, MSG_NOSIGNAL = 0x4000 };

// The connection to Minos, over which requests arrive and events leave. It is -1 once Minos is gone.
static int minos_socket;

// The jobs that Minos has given to the tracer (tracer.h). Without any, the node is not traced.
static bool has_clock, holds_threads;

static bool needs_tracer(void) {
  return has_clock || holds_threads;
}

// Sends the line "WORD NUMBER REST" to Minos. `flags` are those of send(2).
static void send_event(const char *word, long number, const char *rest, int flags) {
  Text line;
  set_text(&line, word);
  append_text(&line, " ");
  append_number(&line, number);
  append_text(&line, " ");
  append_text(&line, rest);
  append_text(&line, "\n");

  sys(sendto, minos_socket, line.bytes, line.length, MSG_NOSIGNAL | flags);
}

// ../program.ts recognizes a failure of the interceptor by this exit code and by the prefix of the message below.
enum { FAILURE_EXIT_CODE = 125, STANDARD_ERROR = 2 };

// Returns the result of a system call. If that is an error, prints "cannot ACTION" and ends the interceptor.
static long check_or_exit(long result, const char *action) {
  if (result >= 0) return result;

  Text line;
  set_text(&line, "minos-interceptor: cannot ");
  append_text(&line, action);
  append_text(&line, ": errno ");
  append_number(&line, -result);
  append_text(&line, "\n");

  sys(write, STANDARD_ERROR, line.bytes, line.length);
  return sys(exit_group, FAILURE_EXIT_CODE);
}
