# Sends requests to the kernel over netlink(7), for the scripts that reset network state.
#
# The scripts are written in Perl, because Node.js cannot open a netlink socket. They use no module, so Debian's
# `perl-base` is enough.
package Netlink;

my ($AF_NETLINK, $SOCK_RAW) = (16, 3);
my ($NLM_F_REQUEST, $NLM_F_ACK, $NLM_F_DUMP) = (1, 4, 0x300);
my ($NLMSG_ERROR, $NLMSG_DONE) = (2, 3);
my $HEADER_BYTES = 16;

# Packs a message. Takes its type, its flags and its payload.
sub message {
  my ($type, $flags, $payload) = @_;
  return pack "LSSx8a*x![4]", $HEADER_BYTES + length $payload, $type, $NLM_F_REQUEST | $flags, $payload;
}

# Packs a message that the kernel acknowledges.
sub command {
  my ($type, $flags, $payload) = @_;
  return message($type, $flags | $NLM_F_ACK, $payload);
}

# Packs an attribute. Takes its type and its content.
sub attribute { pack "SSa*x![4]", 4 + length $_[1], @_ }

# Unpacks the attributes that follow the first `$offset` bytes of a payload. Returns their contents by type.
sub attributes_of {
  my ($payload, $offset) = @_;
  my %contents;
  while ($offset + 4 <= length $payload) {
    my ($size, $type) = unpack "x$offset SS", $payload;
    # The two highest bits of the type are flags.
    $contents{$type & 0x3fff} = substr $payload, $offset + 4, $size - 4;
    $offset += ($size + 3) & ~3;
  }
  return %contents;
}

# Sends packed messages, of which one must be a command or a dump. Returns the error number, which is 0 for success,
# followed by the payloads of the answer.
sub exchange {
  my ($protocol, $messages) = @_;
  socket(my $socket, $AF_NETLINK, $SOCK_RAW, $protocol) or return 0 + $!;
  defined send($socket, $messages, 0) or return 0 + $!;

  my @payloads;
  while (1) {
    defined recv($socket, my $datagram, 65536, 0) or return 0 + $!;
    while (length $datagram) {
      my ($length, $type) = unpack "LS", $datagram;
      my $payload = substr $datagram, $HEADER_BYTES, $length - $HEADER_BYTES;
      return (-unpack("l", $payload), @payloads) if $type == $NLMSG_ERROR || $type == $NLMSG_DONE;

      push @payloads, $payload;
      substr $datagram, 0, ($length + 3) & ~3, "";
    }
  }
}

# Asks for all objects of one type. Returns what `exchange` does.
sub list {
  my ($protocol, $type, $payload) = @_;
  return exchange($protocol, message($type, $NLM_F_DUMP, $payload));
}
