// Copies the TCP packets of its own network namespace to standard output, through packet(7), which Node.js cannot reach.
//
// It runs in the container of a service's packet filter, and so sees only what that service of the test sends and gets.
// It delays and changes nothing. Each packet follows a `Header`, and ../segments.ts reads them.
#include "../../../../cluster/real/interceptor/program/base.h"
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/tcp.h>

enum { AF_PACKET = 17, SOCK_DGRAM = 2, SO_RCVBUFFORCE = 33, SIOCGSTAMPNS = 0x8907, ARPHRD_LOOPBACK = 772 };
enum { STANDARD_OUTPUT = 1, MAX_PACKET = 1 << 16 };

typedef struct {
  // When the kernel saw the packet, on the monotonic clock.
  long time_ns;
  unsigned length, is_outgoing;
} Header;

alignas(8) static char packet[MAX_PACKET];
static char output[16 * MAX_PACKET];
static long output_length;

static long or_exit(long result) {
  return result >= 0 ? result : sys(exit_group, 1);
}

static long nanoseconds_of(struct timespec time) {
  return time.tv_sec * 1000000000L + time.tv_nsec;
}

static long now_ns(int clock) {
  struct timespec time = {0};
  sys(clock_gettime, clock, &time);
  return nanoseconds_of(time);
}

// The kernel stamps a packet by the wall clock.
static long time_of_last_packet(int socket) {
  struct timespec stamp = {0};
  long age_ns = sys(ioctl, socket, SIOCGSTAMPNS, &stamp) < 0 ? 0 : now_ns(CLOCK_REALTIME) - nanoseconds_of(stamp);
  return now_ns(CLOCK_MONOTONIC) - age_ns;
}

// Whether the packet is a TCP segment between two containers that has data, or that opens or closes its connection.
static bool is_wanted(const struct sockaddr_ll *source, unsigned long length) {
  const struct iphdr *ip = (const void *)packet;
  if (source->sll_protocol != __builtin_bswap16(ETH_P_IP) || source->sll_hatype == ARPHRD_LOOPBACK) return false;
  if (ip->protocol != IPPROTO_TCP || length < 4 * ip->ihl + sizeof(struct tcphdr)) return false;

  const struct tcphdr *tcp = (const void *)(packet + 4 * ip->ihl);
  return tcp->syn || tcp->fin || tcp->rst || length > 4U * (ip->ihl + tcp->doff);
}

static void append(const void *bytes, long length) {
  memcpy(output + output_length, bytes, length);
  output_length += length;
}

static void flush(void) {
  for (long written = 0; written < output_length;)
    written += or_exit(sys(write, STANDARD_OUTPUT, output + written, output_length - written));
  output_length = 0;
}

// Returns false if no packet was waiting.
static bool copy_packet(int socket) {
  struct sockaddr_ll source = {0};
  int source_size = sizeof source;
  long length = sys(recvfrom, socket, packet, sizeof packet, MSG_DONTWAIT, &source, &source_size);
  if (length < 0) return false;
  if (!is_wanted(&source, length)) return true;

  Header header = {time_of_last_packet(socket), length, source.sll_pkttype == PACKET_OUTGOING};
  if (output_length + sizeof header + length > sizeof output) flush();
  append(&header, sizeof header);
  append(packet, length);
  return true;
}

void begin(void) {
  int socket = or_exit(sys(socket, AF_PACKET, SOCK_DGRAM, __builtin_bswap16(ETH_P_ALL)));
  int buffer_size = 8 << 20;
  sys(setsockopt, socket, SOL_SOCKET, SO_RCVBUFFORCE, &buffer_size, sizeof buffer_size);
  // The first question for a time makes the kernel stamp all later packets.
  time_of_last_packet(socket);

  // Each write wakes the container engine and Minos, so the packets of 20 ms are written together.
  const struct timespec pause = {.tv_nsec = 20000000};
  for (;;) {
    while (copy_packet(socket)) continue;
    flush();
    sys(nanosleep, &pause);
  }
}
