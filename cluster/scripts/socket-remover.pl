# Removes the TCP sockets of local nodes that have lost their power. cluster/local/socket-remover.ts sends the requests.
#
# Local nodes share the machine's network namespace, and an orphan (tcp-sockets.pl) does not say whose it was. So the
# program notes a node's sockets just before its kill, and afterwards destroys only what has become of those.
#
# A request on stdin is one line. Its answer on stdout is `ok FIELD...` or `error REASON`:
#   note NODE PID ...       notes the sockets that these processes hold
#   destroy NODE PORT ...   destroys the orphans of the noted sockets, and all orphans at these ports, and answers
#                           those that remain
#
# This file needs netlink.pl and tcp-sockets.pl.

# For each node, the sockets on which it listened, and the endpoints of its connections.
my (%listeners_of, %connections_of);

$0 = "minos-sockets";
$| = 1;

# Returns the inodes of the sockets that a process has open.
sub socket_inodes {
  my ($pid) = @_;
  opendir my $descriptors, "/proc/$pid/fd" or return;
  return map { (readlink("/proc/$pid/fd/$_") // "") =~ /^socket:\[(\d+)\]$/ } readdir $descriptors;
}

sub note {
  my ($node, @pids) = @_;
  my %is_held = map { $_ => 1 } map socket_inodes($_), @pids;
  # The kill waits for this request. A busy machine has thousands of sockets in TIME_WAIT, which no process holds.
  my @held = grep $is_held{$_->{inode}}, TcpSockets::list("TIME_WAIT");

  $listeners_of{$node} = [grep $_->{state} eq "LISTEN", @held];
  $connections_of{$node} = { map { $_->{endpoints} => 1 } @held };
  return;
}

sub destroy {
  my ($node, @ports) = @_;
  my %is_own_port = map { $_ => 1 } @ports;
  return TcpSockets::destroy_orphans(sub {
    my ($orphan) = @_;
    return 1 if $is_own_port{$orphan->{port}} || $connections_of{$node}{$orphan->{endpoints}};
    return scalar grep TcpSockets::is_behind($orphan, $_), @{$listeners_of{$node} // []};
  });
}

my %handlers = (note => \&note, destroy => \&destroy);

while (my $line = <STDIN>) {
  my ($request, @args) = split " ", $line;
  my @answer = eval { $handlers{$request}->(@args) };
  print $@ ? "error $@" : join(" ", "ok", @answer) . "\n";
}
