# A part of disk-holder.pl: records when a file's data goes to the disk, and when the file is synced.
# cluster/real/flush-trace.ts explains why, and interprets the events.
#
# The kernel writes the events into a ring buffer, which nobody reads while the node runs. So an event costs the node
# less than a microsecond, and only the latest events are there when Minos asks.

# The instance of the tracer (kernel-trace.pl), or undef if this kernel cannot trace.
my $flush_trace;
# The time of the trace's clock since which no event has been reported.
my $unreported_since;

# The size of the ring buffer of each processor. It holds about 2,000 events.
my $FLUSH_BUFFER_KB = 128;
# The most events that one answer has, however many processors there are.
my $MAX_FLUSH_EVENTS = 4000;

# The tracepoints, each with the kind of event for which it stands. Direct I/O passes iomap_iter, which was called
# iomap_apply before Linux 5.15.
my %KIND_OF_TRACEPOINT = (
  iomap_iter => "write",
  iomap_apply => "write",
  ext4_writepages => "write",
  ext4_sync_file_enter => "sync-begins",
  ext4_sync_file_exit => "sync-ends",
  ext4_sync_fs => "sync-all",
);

# Starts the trace. Power cuts work without it, so a failure only means that Minos learns nothing about flushes.
sub start_flush_trace {
  my $is_started = eval {
    $flush_trace = open_trace("flushes");
    set_trace_option($flush_trace, buffer_size_kb => $FLUSH_BUFFER_KB);

    # The flags IOMAP_WRITE and IOMAP_DIRECT.
    my @is_direct_write = ("flags & 1", "flags & 16");
    my ($iomap) = grep -d "$flush_trace->{folder}/events/iomap/$_", qw(iomap_iter iomap_apply);
    trace_event($flush_trace, "iomap/" . ($iomap // die "direct I/O cannot be traced\n"), @is_direct_write);
    trace_event($flush_trace, "ext4/ext4_$_") for qw(writepages sync_file_enter sync_file_exit);
    # This program syncs the disk of a running node whenever it freezes it. That is no flush by the node.
    trace_event($flush_trace, "ext4/ext4_sync_fs", '!(comm ~ "minos-disk*")');

    $unreported_since = trace_clock();
  };
  stop_flush_trace() if !$is_started;
}

sub stop_flush_trace {
  close_trace($flush_trace);
  undef $flush_trace;
}

# The request `clock`: answers with the time of the trace's clock in seconds, or with null if there is no trace.
sub trace_clock {
  return "null" if !$flush_trace;
  open my $stats, "<", "$flush_trace->{folder}/per_cpu/cpu0/stats" or die "the trace's clock: $!\n";
  my ($seconds) = map /^now ts:\s*(\d+\.\d+)/, <$stats>;
  return $seconds // die "the trace does not tell its time\n";
}

# The request `trace`: answers with the JSON of a `TracePortion` (cluster/real/flush-trace.ts), which has the events
# since the last such request, or the latest of them.
sub flush_events {
  my $since = $unreported_since;
  $unreported_since = trace_clock();

  my @events;
  my $is_complete = 1;
  for my $line (read_trace($flush_trace)) {
    # A line reads "python3-4711 [001] ..... 815.004200: ext4_writepages: dev 7,0 ino 12 ...". Any other line says that
    # the buffer of a processor has lost events up to here, so that the events before that line have gaps.
    my ($thread, $time, $tracepoint, $inode) =
      $line =~ /-(\d+) +(?:\(.*?\) +)?\[\d+\] [^:]*?(\d+\.\d+): (\w+): dev \S+ (?:ino (\w+))?/;
    if (!defined $tracepoint) {
      @events = ();
      $is_complete = 0;
      next;
    }

    $inode //= 0;
    $inode = hex $inode if $inode =~ /^0x/;
    push @events, { time => $time, kind => $KIND_OF_TRACEPOINT{$tracepoint}, thread => $thread, inode => $inode };
  }

  if (@events > $MAX_FLUSH_EVENTS) {
    splice @events, 0, @events - $MAX_FLUSH_EVENTS;
    $is_complete = 0;
  }
  $since = @events ? $events[0]{time} : $unreported_since if !$is_complete;

  my @objects = map { sprintf '{"at_s":%s,"kind":"%s","thread":%d,"inode":%d}', @$_{qw(time kind thread inode)} } @events;
  return sprintf '{"since_s":%s,"until_s":%s,"events":[%s]}', $since, $unreported_since, join ",", @objects;
}
