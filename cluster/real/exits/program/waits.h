// Learns for how long a thread that has ended had waited for a processor. A busy machine stretches the life of a short
// command by that time, and Minos would then take the command for a worker (../process-ends.ts).
//
// /proc has that figure only until the parent collects the exit status, which is often sooner than this program runs. So
// it comes from the kernel's taskstats, which sends a record for each thread just before the process connector announces
// its end. That takes root.
#include <linux/genetlink.h>
#include <linux/taskstats.h>

// These serve the socket of exits.c too.
enum { AF_NETLINK = 16, SOCK_DGRAM = 2, SO_RCVBUF = 8, SO_RCVBUFFORCE = 33, QUEUE_BYTES = 8 << 20 };
enum { MAX_WAITS = 4096, MAX_ATTRIBUTE_BYTES = 4096 };

// A message of generic netlink. Its attributes follow each other, and each begins with a `struct nlattr`.
typedef struct {
  struct nlmsghdr header;
  struct genlmsghdr generic;
  char attributes[MAX_ATTRIBUTE_BYTES];
} GenericMessage;

// The socket on which the records arrive, or -1 if the kernel sends none.
static int taskstats_socket = -1;

// The latest records. Each lies at the index that its thread's id gives, so a later one may replace it.
static struct {
  int thread;
  long waited_ms;
} latest_waits[MAX_WAITS];

// Returns the content of the attribute of this type, or null if the attributes before `end` have none.
static const char *find_attribute(const char *next, const char *end, int type) {
  while (next && next + NLA_HDRLEN <= end) {
    const struct nlattr *attribute = (const struct nlattr *)next;
    if (attribute->nla_len < NLA_HDRLEN) return NULL;
    if ((attribute->nla_type & NLA_TYPE_MASK) == type) return next + NLA_HDRLEN;
    next += NLA_ALIGN(attribute->nla_len);
  }
  return NULL;
}

// Sends a command whose only attribute is a text. The kernel answers a refusal with a message of the type NLMSG_ERROR.
static void send_command(int kernel, int family, int command, int type, const char *text) {
  static GenericMessage message;
  static Text content;
  set_text(&content, text);

  struct nlattr attribute = {.nla_len = NLA_HDRLEN + content.length + 1, .nla_type = type};
  memcpy(message.attributes, &attribute, sizeof attribute);
  memcpy(message.attributes + NLA_HDRLEN, content.bytes, content.length + 1);

  int length = offsetof(GenericMessage, attributes) + NLA_ALIGN(attribute.nla_len);
  message.header = (struct nlmsghdr){.nlmsg_len = length, .nlmsg_type = family, .nlmsg_flags = NLM_F_REQUEST};
  message.generic = (struct genlmsghdr){.cmd = command, .version = 1};
  sys(write, kernel, &message, length);
}

// Asks the kernel for the records of all processors. If it refuses, no record arrives, and each wait counts as zero.
static void watch_waits(void) {
  int kernel = sys(socket, AF_NETLINK, SOCK_DGRAM, NETLINK_GENERIC);
  int size = QUEUE_BYTES;
  sys(setsockopt, kernel, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size);

  static GenericMessage answer;
  send_command(kernel, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, CTRL_ATTR_FAMILY_NAME, TASKSTATS_GENL_NAME);
  long length = sys(recvfrom, kernel, &answer, sizeof answer, MSG_DONTWAIT);
  if (length < 0 || answer.header.nlmsg_type != GENL_ID_CTRL) return;

  const char *family = find_attribute(answer.attributes, (const char *)&answer + length, CTRL_ATTR_FAMILY_ID);
  if (!family) return;

  // The file has a list of processors, such as "0-7".
  static char processors[256];
  int file = sys(openat, AT_FDCWD, "/sys/devices/system/cpu/possible", O_RDONLY);
  sys(read, file, processors, sizeof processors - 1);
  sys(close, file);

  send_command(kernel, *(const __u16 *)family, TASKSTATS_CMD_GET, TASKSTATS_CMD_ATTR_REGISTER_CPUMASK, processors);
  taskstats_socket = kernel;
}

// Takes all records that have arrived. Call this at each exit, so that the socket's queue does not overflow.
static void collect_waits(void) {
  static GenericMessage message;

  while (taskstats_socket >= 0) {
    long length = sys(recvfrom, taskstats_socket, &message, sizeof message, MSG_DONTWAIT);
    if (length == -ENOBUFS) continue;
    if (length < 0) return;
    if (message.header.nlmsg_type == NLMSG_ERROR) continue;

    const char *end = (const char *)&message + length;
    const char *record = find_attribute(message.attributes, end, TASKSTATS_TYPE_AGGR_PID);
    const char *id = find_attribute(record, end, TASKSTATS_TYPE_PID);
    const char *statistics = find_attribute(record, end, TASKSTATS_TYPE_STATS);
    if (!id || !statistics) continue;

    __u64 waited_ns;
    memcpy(&waited_ns, statistics + offsetof(struct taskstats, cpu_delay_total), sizeof waited_ns);
    int thread = *(const int *)id;
    latest_waits[thread % MAX_WAITS].thread = thread;
    latest_waits[thread % MAX_WAITS].waited_ms = waited_ns / 1000000;
  }
}

// For how long an ended thread had waited for a processor. Zero if the kernel has not said.
static long waited_ms_of(int thread) {
  return latest_waits[thread % MAX_WAITS].thread == thread ? latest_waits[thread % MAX_WAITS].waited_ms : 0;
}
