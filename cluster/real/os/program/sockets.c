// Looks TCP sockets up by their addresses, through the kernel's sock_diag(7), which Node.js cannot reach.
//
// Each question on standard input is a `Connection`. The answer on standard output is a line with the inode of the
// socket at the connection's `from` end, or 0 if that is closed. The program ends when its input does, and at once if
// the kernel cannot answer such questions. ../socket-finder.ts is its caller.
#include "../../interceptor/program/base.h"
#include <linux/in.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

enum { AF_INET = 2, AF_NETLINK = 16, SOCK_RAW = 3, STANDARD_INPUT = 0, STANDARD_OUTPUT = 1 };

// All fields are in the byte order of the network.
typedef struct {
  __be32 from_address, to_address;
  __be16 from_port, to_port;
} Connection;

static long or_exit(long result) {
  return result >= 0 ? result : sys(exit_group, 1);
}

// A lookup for IPv4 also finds an IPv6 socket that has dialled an IPv4 address, as those of a JVM do.
static unsigned inode_of(int kernel, const Connection *connection) {
  struct {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
  } request = {
      .header = {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
      .body = {.sdiag_family = AF_INET, .sdiag_protocol = IPPROTO_TCP, .idiag_states = ~0U},
  };
  request.body.id = (struct inet_diag_sockid){
      .idiag_sport = connection->from_port,
      .idiag_dport = connection->to_port,
      .idiag_src = {connection->from_address},
      .idiag_dst = {connection->to_address},
      .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE},
  };
  or_exit(sys(write, kernel, &request, sizeof request));

  // The kernel drops the further attributes of its answer, for which this has no room.
  struct {
    struct nlmsghdr header;
    struct inet_diag_msg body;
  } answer = {0};
  or_exit(sys(read, kernel, &answer, sizeof answer));

  // If no connection matches, the kernel may answer with a socket that listens at the same port.
  bool is_found = answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY && answer.body.id.idiag_dport == connection->to_port;
  return is_found ? answer.body.idiag_inode : 0;
}

// A kernel without the module tcp_diag gives the same error as for a closed socket. So this looks for one that exists.
static bool can_look_up(int kernel) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {__builtin_bswap32(INADDR_LOOPBACK)}};
  int size = sizeof address;
  int listener = or_exit(sys(socket, AF_INET, SOCK_STREAM));
  or_exit(sys(bind, listener, &address, size));
  or_exit(sys(listen, listener, 1));
  or_exit(sys(getsockname, listener, &address, &size));

  Connection own = {.from_address = address.sin_addr.s_addr, .from_port = address.sin_port};
  bool is_found = inode_of(kernel, &own) != 0;
  sys(close, listener);
  return is_found;
}

static bool read_connection(Connection *connection) {
  for (unsigned long filled = 0; filled < sizeof *connection;) {
    long count = sys(read, STANDARD_INPUT, (char *)connection + filled, sizeof *connection - filled);
    if (count <= 0) return false;
    filled += count;
  }
  return true;
}

void begin(void) {
  int kernel = or_exit(sys(socket, AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG));
  if (!can_look_up(kernel)) sys(exit_group, 1);

  Connection connection;
  while (read_connection(&connection)) {
    Text line;
    set_text(&line, "");
    append_number(&line, inode_of(kernel, &connection));
    append_text(&line, "\n");
    or_exit(sys(write, STANDARD_OUTPUT, line.bytes, line.length));
  }
  sys(exit_group, 0);
}
