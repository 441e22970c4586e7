# Gives a local node shared memory that outlasts a kill, and that a power cut empties. This file is a part of
# disk-holder.pl. The node joins the holder's namespaces, so the holder can do all this without changing anything that
# the rest of the machine sees. A container needs none of it, because the engine gives it new memory at each start.
#
# - System V segments, semaphores and queues, and POSIX message queues, live in an IPC namespace. Each boot gets a new
#   one.
# - POSIX shared memory and semaphores are files in /dev/shm. The node gets a tmpfs of its own there, which each boot
#   empties. The user may have put something for the node into the machine's /dev/shm, so each boot shows that too: a
#   copy of each small file, and the original of everything else.
#
# Some files in memory thus outlast a cut: those from the machine's /dev/shm, and those that the node has written to
# another tmpfs, such as /run, which it shares with the whole machine. fanotify(7) shows whether the node opens such an
# "old" file after a cut. It watches the mounts of this namespace, so it sees no other program.
#
# A program can also test whether a name exists without opening it, as it does with a lock that is a folder. Nothing
# reports that. So each cut lists the files that the node has left in a tmpfs, and the new names in /run and /run/lock.

# Constants of Linux, from linux/sched.h, linux/fanotify.h and open(2).
my $CLONE_NEWIPC = 0x08000000;
my $FAN_CLOEXEC_AND_NONBLOCK = 0x3;
my $FAN_MARK_ADD_MOUNT = 0x11;
my $FAN_CLOSE_WRITE = 0x8;
my $FAN_OPEN = 0x20;
my $O_NONBLOCK = 04000;
my $AT_FDCWD = -100;

# The numbers of the system calls, for each processor as Node.js names it.
my %MEMORY_CALLS = (
  x64 => { unshare => 272, fanotify_init => 300, fanotify_mark => 301 },
  arm64 => { unshare => 97, fanotify_init => 262, fanotify_mark => 263 },
);

# Each boot copies at most this much from the machine's /dev/shm.
my $MAX_COPIED_BYTES = 64 << 20;
# An IPC namespace begins with the kernel's default limits. The user may have raised these, below /proc/sys.
my @IPC_LIMITS = (
  (map "kernel/$_", qw(shmmax shmall shmmni msgmax msgmnb msgmni sem)),
  (map "fs/mqueue/$_", qw(msg_max msgsize_max msg_default msgsize_default queues_max)),
);

# The entry of %MEMORY_CALLS for this machine.
my $memory_calls;
# A handle of the machine's /dev/shm, the real path of that folder, and the device of the tmpfs that covers it.
my ($machine_shm, $shm_path, $own_shm_device);
# The names in /dev/shm at which the machine's original is mounted.
my %is_original;
# The handle from which the events of fanotify are read, and the node's folder, whose files are not watched.
my ($file_events, $node_folder);
# "/run", if that folder is on a disk and has been made a mount of its own, so that it can be watched.
my $run_mount;
# The paths of the files in memory that would outlast a cut.
my %is_old;
# The number of cuts so far, and for each old file that the node has opened after a cut, the number of the first such
# cut.
my $memory_cuts = 0;
my %opened_after_cut;
# The paths in the usual places of marks at the node's first boot, and for each later one that may be the node's, the
# number of the first cut that it has outlasted.
my (%was_there, %mark_after_cut);

sub read_whole {
  my ($path) = @_;
  open my $file, "<", $path or return "";
  return join "", <$file>;
}

sub names_in {
  my ($path) = @_;
  opendir my $listing, $path or return;
  return grep !/^\.\.?$/, readdir $listing;
}

# The folders on which a file system of this type is mounted for writing.
sub mounts_of_type {
  my ($type) = @_;
  my @escaped = read_whole("/proc/self/mounts") =~ /^\S+ (\S+) $type rw/mg;
  return map s/\\([0-7]{3})/chr oct $1/ger, @escaped;
}

# Whether the machine has IPC objects that a node could find by a key or a name. The user may have made them for it.
sub has_named_ipc_objects {
  my $tables = join "", map read_whole("/proc/sysvipc/$_"), qw(shm sem msg);
  my @queues = map names_in($_), mounts_of_type("mqueue");
  return $tables =~ /^ *-?[1-9]/m || @queues > 0;
}

sub renew_ipc_namespace {
  my %limits = map { $_ => read_whole("/proc/sys/$_") } @IPC_LIMITS;
  syscall($memory_calls->{unshare}, $CLONE_NEWIPC) == 0 or die "no new IPC namespace: $!\n";

  for my $name (@IPC_LIMITS) {
    open my $limit, ">", "/proc/sys/$name" or next;
    syswrite $limit, $limits{$name};
  }

  # A mount of the message queues shows those of the namespace in which it was made.
  for my $path (mounts_of_type("mqueue")) {
    run("umount", "-nl", $path);
    run("mount", "-n", "-t", "mqueue", "minos", $path);
  }
}

sub cover_shm {
  open $machine_shm, "<", "/dev/shm" or return;
  $shm_path = readlink "/proc/self/fd/" . fileno $machine_shm;
  run("mount", "-n", "-t", "tmpfs", "-o", "mode=1777,nosuid,nodev", "minos", $shm_path);

  my $device = (stat $shm_path)[0];
  die "$shm_path is still that of the machine\n" if $device == (stat $machine_shm)[0];
  $own_shm_device = $device;
}

# Removes the files of the node's own tmpfs. The test of the device keeps this away from all files of the machine.
sub empty_shm {
  for my $path (map "$shm_path/$_", names_in($shm_path)) {
    run("find", $path, "-xdev", "-delete") if (lstat $path)[0] == $own_shm_device;
  }
}

# Shows the content of the machine's /dev/shm in the node's. Another program may remove an entry meanwhile, so a
# failure to show one is ignored.
sub show_machine_shm {
  my $source_folder = "/proc/$$/fd/" . fileno $machine_shm;
  my $copied_bytes = 0;

  for my $name (grep !$is_original{$_}, names_in($source_folder)) {
    my ($source, $target) = ("$source_folder/$name", "$shm_path/$name");
    my $bytes = (lstat $source)[7] // next;
    my $is_folder = -d _;
    my $is_copied = -l _ || (-f _ && $copied_bytes + $bytes <= $MAX_COPIED_BYTES);
    $is_old{$target} = 1 if !$is_folder;

    if ($is_copied) {
      $copied_bytes += $bytes;
      eval { run("cp", "-a", $source, $target) };
    } else {
      if ($is_folder) { mkdir $target }
      else { open my $mount_point, ">", $target }
      $is_original{$name} = eval { run("mount", "-n", "--no-canonicalize", "--rbind", $source, $target); 1 };
    }
  }
}

# Watches each tmpfs, and /run. A kernel without fanotify, or a root in a user namespace, leaves `$file_events` undefined.
sub watch_memory_files {
  if (!$file_events) {
    my $descriptor = syscall($memory_calls->{fanotify_init}, $FAN_CLOEXEC_AND_NONBLOCK, $O_NONBLOCK);
    return if $descriptor < 0;
    open $file_events, "<&=", $descriptor;
  }

  for my $path (mounts_of_type("tmpfs"), $run_mount // ()) {
    my $events = $FAN_OPEN | $FAN_CLOSE_WRITE;
    syscall($memory_calls->{fanotify_mark}, fileno $file_events, $FAN_MARK_ADD_MOUNT, $events, $AT_FDCWD, "$path");
  }
}

# Returns the events since the last call, as { path, device, is_opened, is_written }.
sub take_file_events {
  my @events;
  while ($file_events && sysread $file_events, my $buffer, 4096) {
    # Each event is a `struct fanotify_event_metadata`, of which only the mask and the descriptor are needed.
    my @fields = unpack "(x8 Q l x4)*", $buffer;
    while (my ($mask, $descriptor) = splice @fields, 0, 2) {
      open my $file, "<&=", $descriptor or next;
      # The node may have removed the file since it opened it.
      my $path = readlink("/proc/self/fd/$descriptor") =~ s/ \(deleted\)$//r;
      next if index($path, "$node_folder/") == 0 || !-f $file;
      push @events,
        { path => $path, device => (stat _)[0], is_opened => $mask & $FAN_OPEN, is_written => $mask & $FAN_CLOSE_WRITE };
    }
  }
  return @events;
}

# Notes which old files the node has opened since its last boot, and which files it has added to the old ones.
sub note_file_events {
  my @events = take_file_events();
  for my $event (grep { $_->{is_opened} && $is_old{ $_->{path} } } @events) {
    $opened_after_cut{ $event->{path} } //= $memory_cuts if $memory_cuts > 0;
  }

  for my $event (grep { $_->{is_written} && $_->{device} != $own_shm_device } @events) {
    $is_old{ $event->{path} } = 1;
  }
}

sub paths_of_marks {
  return map {
    my $folder = $_;
    map "$folder/$_", names_in($folder);
  } qw(/run /run/lock);
}

# Notes the marks that outlast this cut. fanotify tells which plain files the node has written, but not who has made a
# folder, a link or a socket, so each new one of those counts.
sub note_marks {
  for my $path (grep !$was_there{$_} && index($_, ($shm_path // "/dev/shm") . "/") != 0, paths_of_marks(), keys %is_old) {
    lstat $path or next;
    $mark_after_cut{$path} //= $memory_cuts if $is_old{$path} || !-f _;
  }
}

sub begin_memory_of_boot {
  show_machine_shm() if $own_shm_device;
  delete @is_old{ grep !-e, keys %is_old };
  watch_memory_files();
  # The events so far come from the copying.
  take_file_events();
}

# Prepares the first boot. This must come before the disk is mounted, because the disk's folder may be in /dev/shm.
sub own_memory {
  my ($disk_folder, $processor) = @_;
  $memory_calls = $MEMORY_CALLS{$processor};
  $node_folder = $disk_folder =~ s{/[^/]*$}{}r;

  # A new namespace would hide the machine's objects. So if there are any, the node shares them until its first cut.
  renew_ipc_namespace() if !has_named_ipc_objects();
  cover_shm();
  # A program may rely on a boot to empty /run, even on a machine that has no tmpfs there.
  my $is_run_in_memory = grep $_ eq "/run", mounts_of_type("tmpfs");
  $run_mount = "/run" if !$is_run_in_memory && eval { run("mount", "-n", "--rbind", "/run", "/run"); 1 };
  $was_there{$_} = 1 for paths_of_marks();
  begin_memory_of_boot();
  return "";
}

# Prepares the boot after a power cut. The node must be dead.
sub reset_memory {
  note_file_events();
  $memory_cuts += 1;
  note_marks();

  renew_ipc_namespace();
  empty_shm() if $own_shm_device;
  begin_memory_of_boot();
  return "";
}

# Answers with "read:CUT:PATH" for each old file that the node has opened after a cut, and with "unobservable:CUT:PATH"
# for each other mark. Cuts count from 1, and the path is in hexadecimal digits.
sub opened_memory {
  note_file_events();
  my @opened = map { "read:$opened_after_cut{$_}:" . unpack "H*", $_ } sort keys %opened_after_cut;
  my @unopened = grep !$opened_after_cut{$_}, sort keys %mark_after_cut;
  my @marks = map { "unobservable:$mark_after_cut{$_}:" . unpack "H*", $_ } @unopened;
  return join " ", @opened, @marks;
}

