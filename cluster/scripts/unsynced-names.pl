# A part of disk-holder.pl: makes a power cut undo the names of files whose folder was not synced.
#
# POSIX makes a new or changed name durable only when its folder is synced. ext4 is more generous: its journal saves all
# names every few seconds, and at the sync of any file. That hides the classic bug of a program that renames a file and
# does not sync the folder. So for a while before a cut, this script keeps track of the names that POSIX guarantees:
#
#   1. `watch_names` takes all present names as durable, and subscribes to ext4's tracepoints. They report each new
#      file and each sync, also those made through io_uring.
#   2. `note_events` lists a folder after each sync of it, and takes that list as its durable names. The list is made a
#      moment after the sync, so it can only take too much as durable, and never blames a correct program.
#   3. `undo_names` takes back, just before the cut, the names that differ from the durable ones.
#
# Files and folders are identified by their inode numbers throughout.

# The instance of the tracer (kernel-trace.pl) while names are watched.
my $trace;
my $root_inode;
# How many syncs of folders the watch has seen, and whether it has seen any new file or folder.
my ($folder_syncs, $has_new_names);
# A handle for each inode. It keeps the content of a file that is replaced, and keeps its number from being reused.
my %handles;
# For each folder, its durable names as { name => inode }. If they are unknown (undef), all its names stay.
my %durable;
# Where each inode comes from, as { folder, folder_syncs, is_new }: the folder in which it was first seen, the value of
# $folder_syncs at that time, and whether it was created during the watch.
my %origins;

# A path that leads to the inode, whatever names it has now.
sub path_of {
  my ($inode) = @_;
  return "/proc/$$/fd/" . fileno $handles{$inode};
}

# Lists a folder as { name => inode }, and opens a handle for each new inode. Returns nothing if an entry has just
# changed. Entries that are neither files nor folders, such as symbolic links, get the inode 0.
sub list_once {
  my ($parent) = @_;
  my $O_PATH = 010000000;
  opendir my $list, path_of($parent) or return;

  my %names;
  for my $name (grep !/\A\.\.?\z/, readdir $list) {
    my $path = path_of($parent) . "/$name";
    my $inode = (lstat $path)[1] // return;
    $names{$name} = -f _ || -d _ ? $inode : 0;

    next if !$names{$name} || $handles{$inode};
    sysopen my $handle, $path, $O_PATH or return;
    (stat $handle)[1] == $inode or return;
    $handles{$inode} = checked_handle($handle);
  }
  return \%names;
}

# Like `list_once`, but repeats until two lists in a row agree, because a list that the node changed meanwhile may show
# a state that never existed. Returns undef if the folder does not hold still.
sub list_folder {
  my ($parent) = @_;
  my $as_text = sub {
    my ($names) = @_;
    return join "/", map { ($_, $names->{$_}) } sort keys %$names;
  };

  for (1 .. 5) {
    my ($first, $second) = map scalar list_once($parent), 1, 2;
    return $second if $first && $second && $as_text->($first) eq $as_text->($second);
  }
  return undef;
}

# Returns all entries below a folder, as { folder, name, inode, path, is_folder }. Their paths begin with $prefix.
# $on_list is called with the inode of each folder and the result of `list_folder`.
sub walk {
  my ($on_list, $parent, $prefix) = @_;
  my $names = list_folder($parent);
  $on_list->($parent, $names);

  my @entries;
  for my $name (sort keys %{ $names // {} }) {
    my $inode = $names->{$name};
    my $path = "$prefix/$name";
    my $is_folder = $inode && -d $handles{$inode};
    push @entries, { folder => $parent, name => $name, inode => $inode, path => $path, is_folder => $is_folder };
    push @entries, walk($on_list, $inode, $path) if $is_folder;
  }
  return @entries;
}

# For `walk`: returns the list of a folder, or dies if there is none.
sub require_list {
  my (undef, $names) = @_;
  return $names || die "a folder cannot be listed: $!\n";
}

# Takes all present names as durable. Freezing the disk syncs them, and keeps them from changing while they are listed.
sub take_all_as_durable {
  # Close the handles first, because the last handle of a removed file cannot be closed on a frozen disk.
  %handles = %durable = %origins = ();
  my $root = open_root();
  $root_inode = (stat $root)[1];
  $handles{$root_inode} = $root;

  hang();
  my $is_done = eval {
    # The freeze has synced the whole disk, so the trace must show that sync. Otherwise the trace does not work.
    grep / ext4_sync_fs: /, read_trace($trace) or die "the kernel's trace does not show a sync\n";
    my @entries = walk(sub { $durable{ $_[0] } = require_list(@_) }, $root_inode, "");
    $origins{ $_->{inode} } = { folder => $_->{folder}, folder_syncs => $folder_syncs } for @entries;
    1;
  };
  thaw();
  $is_done or die $@;
}

# Updates the durable names from the new events of the trace.
sub note_events {
  my $S_IFMT = 0170000;
  my $S_IFDIR = 0040000;

  for my $event (read_trace($trace)) {
    if (my ($inode, $parent, $mode) = $event =~ / ext4_allocate_inode: dev \S+ ino (\d+) dir (\d+) mode (\d+)\s*$/) {
      $origins{$inode} = { folder => $parent, folder_syncs => $folder_syncs, is_new => 1 };
      $has_new_names = 1;
      # A new folder has no durable names yet. A new file may have the number of a folder that is gone.
      if ((oct($mode) & $S_IFMT) == $S_IFDIR) { $durable{$inode} = {} }
      else { delete $durable{$inode} }
    }
    elsif (my ($synced) = $event =~ / ext4_sync_file_enter: dev \S+ ino (\d+) parent /) {
      # Only folders are in %durable, and the sync of a file makes no name durable.
      next if !exists $durable{$synced};
      $folder_syncs++;
      # A new folder has no handle until a walk finds it.
      walk(sub { }, $root_inode, "") if !$handles{$synced};
      $durable{$synced} = $handles{$synced} && list_folder($synced);
    }
    # Any other line means that the whole disk was synced, or that the kernel has lost events. Then all names must count
    # as durable.
    else { return take_all_as_durable() }
  }
}

# The request `watch-names`: starts the trace.
sub watch_names {
  $trace = open_trace("names");
  # Each event wakes the reader.
  set_trace_option($trace, buffer_percent => "0");
  trace_event($trace, "ext4/ext4_$_") for qw(allocate_inode sync_file_enter sync_fs);

  $folder_syncs = 0;
  $has_new_names = 0;
  take_all_as_durable();
  return "";
}

sub unwatch_names {
  close_trace($trace);
  undef $trace;
  %handles = %durable = %origins = ();
}

# Follows the trace, if there is one, until the next request comes.
sub follow_trace {
  while ($trace) {
    my $ready = "";
    vec($ready, fileno $_, 1) = 1 for \*STDIN, $trace->{pipe};
    select($ready, undef, undef, undef) > 0 or next;
    return if vec $ready, fileno STDIN, 1;
    note_events();
  }
}

# Whether an entry is in another folder than the one in which its inode was first seen.
sub has_moved {
  my ($entry) = @_;
  return ($origins{ $entry->{inode} }{folder} // 0) != $entry->{folder};
}

# Whether it is certain that the name of an entry is not durable. $old_names has the durable names of each inode, each
# as { folder, name }.
sub is_unsynced {
  my ($entry, $old_names) = @_;
  my $inode = $entry->{inode};
  my $names = $durable{ $entry->{folder} };
  my $origin = $origins{$inode};
  my $old = $old_names->{$inode};

  return 0 if !$inode || !$names || !$origin;
  # The name is durable.
  return 0 if ($names->{ $entry->{name} } // -1) == $inode;
  # The file is older than the watch, but no durable name of it is known. Taking its name back would make it vanish.
  return 0 if !$old && !$origin->{is_new};
  # The file has a durable name outside the folder in which it was first seen. So a move of it was synced at least in
  # part, and its names are left alone.
  return 0 if grep { $_->{folder} != $origin->{folder} } @{ $old // [] };
  # A move between folders counts as durable if any folder was synced since the file was first seen.
  return !has_moved($entry) || $origin->{folder_syncs} == $folder_syncs;
}

# Returns those of the entries whose names are not durable, and can be taken back without destroying anything that is.
sub entries_to_undo {
  my ($entries, $old_names) = @_;
  my %entry_at = map { ("$_->{folder}/$_->{name}" => $_) } @$entries;
  my %exists = map { ($_ => 1) } $root_inode, map $_->{inode}, @$entries;
  my @candidates = grep { is_unsynced($_, $old_names) } @$entries;

  # A candidate that cannot be undone may block the undoing of another, so this repeats until no candidate drops out.
  while (1) {
    # This set has two kinds of keys: the references to the candidates, and their inode numbers.
    my %is_undone = map { ($_ => 1, $_->{inode} => 1) } @candidates;

    my @possible = grep {
      my $entry = $_;
      my $old = $old_names->{ $entry->{inode} };

      # An old name cannot return if its folder is gone, or if another file keeps that name.
      my $is_blocked = grep {
        my $occupant = $entry_at{"$_->{folder}/$_->{name}"};
        !$exists{ $_->{folder} } || $occupant && !$is_undone{$occupant} && $occupant->{inode} != $entry->{inode};
      } @{ $old // [] };

      # What the entry has replaced must be able to return: by being renamed back, or as a copy of a regular file.
      my $replaced = $durable{ $entry->{folder} }{ $entry->{name} };
      my $can_restore = !defined $replaced || $replaced && ($is_undone{$replaced} || -f $handles{$replaced});

      # Undoing a new folder removes all that is in it. So the folder stays if it holds an entry that was moved there
      # from elsewhere and is not moved back, or an entry that is not tracked, such as a symbolic link.
      my $is_new_folder = $entry->{is_folder} && !$old;
      my $holds_others = $is_new_folder && grep {
        my $is_inside = index($_->{path}, "$entry->{path}/") == 0;
        $is_inside && !$is_undone{$_} && (!$_->{inode} || has_moved($_));
      } @$entries;

      !$is_blocked && $can_restore && !$holds_others;
    } @candidates;

    return @possible if @possible == @candidates;
    @candidates = @possible;
  }
}

# Ends the watch, and takes back the names that are not durable: new names vanish, renamed files go back, and replaced
# files return. What the node has removed stays removed. The node must be dead.
# Returns a list: first whether the watch has seen any new name, and then [path, kind, offset, bytes] for each name that
# was taken back. Without a watch, the list is empty.
sub undo_names {
  my ($folder) = @_;
  return if !$trace;
  note_events();

  my %old_names;
  for my $parent (grep $durable{$_}, keys %durable) {
    for my $name (keys %{ $durable{$parent} }) {
      push @{ $old_names{ $durable{$parent}{$name} } }, { folder => $parent, name => $name };
    }
  }
  my @undone = entries_to_undo([walk(\&require_list, $root_inode, $folder)], \%old_names);
  my @changes = map [$_->{path}, "name-undone", 0, $_->{is_folder} ? 0 : (stat $handles{ $_->{inode} })[7]], @undone;

  # Names may have been swapped, so all entries move to a temporary folder before any gets an old name back.
  # There, each entry is named by the address of its Perl hash (0 + $entry), which is unique.
  my $aside = "$folder/.minos-names";
  mkdir $aside or die "$aside: $!\n";
  for my $entry (@undone) {
    my $from = path_of($entry->{folder}) . "/$entry->{name}";
    rename $from, "$aside/" . (0 + $entry) or die "$entry->{path}: $!\n";
  }

  # Give each entry those of its durable names that are free.
  for my $entry (@undone) {
    my $from = "$aside/" . (0 + $entry);
    my @old_paths = map path_of($_->{folder}) . "/$_->{name}", @{ $old_names{ $entry->{inode} } // [] };
    for my $to (grep !lstat, @old_paths) {
      ($entry->{is_folder} ? rename $from, $to : link $from, $to) or die "$entry->{path}: $!\n";
    }
  }

  # Bring back the files that were replaced.
  for my $entry (@undone) {
    my $replaced = $durable{ $entry->{folder} }{ $entry->{name} };
    my $to = path_of($entry->{folder}) . "/$entry->{name}";
    next if !$replaced || lstat $to;
    # Linux cannot give a removed file a name again, so it returns as a copy.
    run("cp", "-p", path_of($replaced), $to);
    run("sync", $to);
  }

  run("find", $aside, "-xdev", "-delete");
  unwatch_names();
  return ($has_new_names || @changes > 0, @changes);
}
