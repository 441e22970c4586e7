# Lists the TCP sockets of this network namespace, and destroys those that have outlived their process.
#
# When a process ends, the kernel carries on with its connections. It sends what is left to send, waits for the peer
# to close (FIN_WAIT), and then keeps the port for a minute (TIME_WAIT). Such an "orphan" makes `bind` fail for a
# program that does not set SO_REUSEADDR. Other kinds of sockets, such as UDP and Unix sockets, end with their process.
#
# The source is sock_diag(7). Destroying a socket takes CAP_NET_ADMIN, and a recent kernel with
# CONFIG_INET_DIAG_DESTROY. This file needs netlink.pl.
package TcpSockets;

my ($AF_INET, $AF_INET6, $TCP) = (2, 10, 6);
my ($NETLINK_SOCK_DIAG, $SOCK_DIAG_BY_FAMILY, $SOCK_DESTROY) = (4, 20, 21);
# The names of the states, in the order of the kernel's numbers for them.
my @STATES = qw(
  NONE ESTABLISHED SYN_SENT SYN_RECV FIN_WAIT1 FIN_WAIT2 TIME_WAIT CLOSE CLOSE_WAIT LAST_ACK LISTEN CLOSING
);
# An orphan may change its state between the listing and its destruction, so both are repeated up to this many times.
my $MAX_ROUNDS = 3;

# Returns the sockets in all states but those that are named, or dies if the kernel does not list them. Of a socket's
# fields, `id` is how the kernel names it, and `endpoints` has its ports and addresses, which never change.
sub list {
  my %is_skipped = map { $_ => 1 } @_;
  my $wanted_states = 0;
  $wanted_states |= 1 << $_ for grep !$is_skipped{$STATES[$_]}, 1 .. $#STATES;

  my @sockets;
  for my $family ($AF_INET, $AF_INET6) {
    my $request = pack "CCxxLx48", $family, $TCP, $wanted_states;
    my ($error, @rows) = Netlink::list($NETLINK_SOCK_DIAG, $SOCK_DIAG_BY_FAMILY, $request);
    # A kernel may lack IPv6.
    die "the kernel lists no sockets: error $error\n" if $error && $family == $AF_INET;

    for my $row (@rows) {
      my ($state, $id, $inode) = unpack "xCxxa48x16L", $row;
      my ($port, $address) = unpack "nxxa16", $id;
      push @sockets, {
        family => $family,
        state => $STATES[$state],
        id => $id,
        endpoints => substr($id, 0, 36),
        port => $port,
        address => $address,
        inode => $inode,
      };
    }
  }
  return @sockets;
}

# Whether a socket has a port and an address at which the listener takes connections.
sub is_behind {
  my ($socket, $listener) = @_;
  my $takes_any_address = $listener->{address} !~ /[^\0]/;
  return $socket->{port} == $listener->{port} && ($takes_any_address || $socket->{address} eq $listener->{address});
}

# Returns the sockets that no process holds. Those behind a listener are left out, because they belong to a server that
# still runs, and may be waiting for its `accept`.
sub orphans {
  my @sockets = list();
  my %listeners_by_port;
  push @{$listeners_by_port{$_->{port}}}, $_ for grep $_->{state} eq "LISTEN", @sockets;

  return grep {
    my $socket = $_;
    !$socket->{inode} && !grep is_behind($socket, $_), @{$listeners_by_port{$socket->{port}} // []};
  } @sockets;
}

# Destroys the orphans for which the function `$is_wanted` is true. The peer of a connection that was still open gets a
# reset. Returns the orphans that remain, each as PORT:STATE.
sub destroy_orphans {
  my ($is_wanted) = @_;
  my @orphans = grep $is_wanted->($_), orphans();

  for (1 .. $MAX_ROUNDS) {
    last unless @orphans;
    for my $orphan (@orphans) {
      my $request = pack "CCx6a48", $orphan->{family}, $TCP, $orphan->{id};
      Netlink::exchange($NETLINK_SOCK_DIAG, Netlink::command($SOCK_DESTROY, 0, $request));
    }
    @orphans = grep $is_wanted->($_), orphans();
  }

  my %remaining = map { ("$_->{port}:$_->{state}" => 1) } @orphans;
  return sort keys %remaining;
}
