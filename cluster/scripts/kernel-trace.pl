# A part of disk-holder.pl: subscribes to the kernel's tracepoints for one disk.
#
# A tracepoint reports an event inside Linux, such as the sync of a file, whichever program or system call has caused
# it. Each subscriber gets an instance of the tracer: a folder in tracefs with a buffer and settings of its own. The
# kernel's Documentation/trace/ftrace.rst describes its files.
my $TRACEFS = "/sys/kernel/tracing";

sub set_trace_option {
  my ($instance, $name, $value) = @_;
  my $path = "$instance->{folder}/$name";
  open my $setting, ">", $path or die "$path: $!\n";
  syswrite $setting, $value or die "$path: $!\n";
}

# Creates an instance for the disk, as { folder, device, pipe }. The instance outlives this program unless `close_trace`
# removes it. remove-dead-traces.sh finds what a killed holder has left by the name of the folder.
sub open_trace {
  my ($purpose) = @_;
  -d "$TRACEFS/instances" or run("mount", "-n", "-t", "tracefs", "tracefs", $TRACEFS);

  # The kernel's own number of a device is MAJOR << 20 | MINOR, while stat spreads their bits as makedev(3) does.
  my $number = (stat open_root())[0];
  my $major = $number >> 8 & 0xfff;
  my $minor = $number & 0xff | $number >> 12 & 0xfff00;
  my $kernel_number = $major << 20 | $minor;

  # A holder that was killed may have left an instance with this name.
  my $folder = "$TRACEFS/instances/minos-$purpose-$kernel_number";
  rmdir $folder;
  mkdir $folder or die "$folder: $!\n";

  my $instance = { folder => $folder, device => $kernel_number };
  my $O_NONBLOCK = 04000;
  my $is_ready = eval {
    # One clock orders the events of all processors.
    set_trace_option($instance, trace_clock => "mono");
    sysopen $instance->{pipe}, "$folder/trace_pipe", $O_NONBLOCK or die "$folder/trace_pipe: $!\n";
  };
  return $instance if $is_ready;

  my $error = $@;
  close_trace($instance);
  die $error;
}

# Subscribes to an event such as "ext4/ext4_sync_fs" on the disk. Further conditions narrow that down.
sub trace_event {
  my ($instance, $event, @conditions) = @_;
  set_trace_option($instance, "events/$event/filter", join " && ", "dev == $instance->{device}", @conditions);
  set_trace_option($instance, "events/$event/enable", "1");
}

# Returns the lines of the trace that have arrived since the last call.
sub read_trace {
  my ($instance) = @_;
  my $text = "";
  1 while sysread $instance->{pipe}, $text, 65536, length $text;
  return split /\n/, $text;
}

sub close_trace {
  my ($instance) = @_;
  return if !$instance;
  # The folder cannot be removed while one of its files is open.
  undef $instance->{pipe};
  rmdir $instance->{folder};
}
