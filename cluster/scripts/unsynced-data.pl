# A part of disk-holder.pl: finds out which bytes a power cut has lost, and tears them if the cut asks for that.
#
# Before the cut, `remember_cache` copies what the files hold according to the page cache into a scratch file. After
# the cut and a new mount, `apply_fate` compares the copy with what the files hold now. Whatever differs was not synced,
# however the node wrote it. The "fate" of the cut says what becomes of those bytes:
#
#   drop   they stay lost
#   tear   their first sectors are written back, as if the power had failed in the middle of the write
#   zero   they stay lost, but the file keeps its size, so that its end reads as zeros
#
# Synced bytes are never changed. A file that is skipped, because the scratch file is full, just loses its unsynced
# bytes.
my $SECTOR_BYTES = 512;
my $CHUNK_BYTES = 1 << 20;
my $MAX_SCRATCH_BYTES = 256 << 20;
# The number of the system call cachestat(2), and the size of its result.
my $CACHESTAT = 451;
my $CACHESTAT_BYTES = 40;
# In a torn cut: the chance that a file is written back completely, and that a torn file keeps its full size.
my $CHANCE_OF_WHOLE_FILE = 0.25;
my $CHANCE_OF_FULL_SIZE = 0.5;

# Whether a range of a file may have pages that are not on the disk yet. Without cachestat, which came with Linux 6.5
# and which older container engines forbid, any range may.
sub may_be_dirty {
  my ($file, $offset, $bytes) = @_;
  my $range = pack("Q Q", $offset, $bytes);
  my $page_counts = "\0" x $CACHESTAT_BYTES;
  return 1 if syscall($CACHESTAT, fileno $file, $range, $page_counts, 0) != 0;

  my (undef, $dirty, $under_writeback) = unpack "Q3", $page_counts;
  return $dirty + $under_writeback > 0;
}

# Returns the offset of the first byte that is not zero, and the offset behind the last one; or nothing if all are zero.
# For the XOR of two strings, that is the range in which they differ.
sub nonzero_range {
  my ($bytes) = @_;
  return if $bytes !~ /[^\0](?:.*[^\0])?/s;
  return ($-[0], $+[0]);
}

sub read_at {
  my ($file, $offset, $bytes) = @_;
  sysseek $file, $offset, 0;
  sysread($file, my $data, $bytes) // die "read: $!\n";
  return $data;
}

sub write_at {
  my ($file, $offset, $data) = @_;
  sysseek $file, $offset, 0;
  syswrite($file, $data) == length $data or die "write: $!\n";
}

# Copies the chunks of these files that may be dirty into $scratch. Returns each file as { path, inode, size, chunks },
# and each of its chunks as { offset, scratch_offset, bytes }.
sub remember_cache {
  my ($scratch, @paths) = @_;
  my $used = 0;
  my (%seen, @files);

  for my $path (@paths) {
    open my $file, "<", $path or next;
    next if !is_on_disk($file);
    my ($inode, $size) = (stat $file)[1, 7];
    # Hard links give one file several paths.
    next if $seen{$inode}++;

    my @offsets = map $_ * $CHUNK_BYTES, 0 .. ($size - 1) / $CHUNK_BYTES;
    @offsets = grep may_be_dirty($file, $_, $CHUNK_BYTES), @offsets;
    next if $used + @offsets * $CHUNK_BYTES > $MAX_SCRATCH_BYTES;

    my @chunks;
    for my $offset (@offsets) {
      my $data = read_at($file, $offset, $CHUNK_BYTES);
      # Most of a preallocated log is zeros. Such a chunk becomes a hole in the scratch file, which takes no space.
      my $nonzero_count = $data =~ tr/\0//c;
      if ($nonzero_count) { write_at($scratch, $used, $data) }
      else { truncate $scratch, $used + length $data }

      push @chunks, { offset => $offset, scratch_offset => $used, bytes => length $data };
      $used += length $data;
    }
    push @files, { path => $path, inode => $inode, size => $size, chunks => \@chunks };
  }
  return @files;
}

# Returns the sectors of a file that differ from their copy, in order, as { offset, scratch_offset, bytes, from, to }.
# `from` and `to` are the offsets in the file between which the sector's bytes differ.
sub lost_sectors {
  my ($scratch, $file, $chunks) = @_;
  my @sectors;

  for my $chunk (@$chunks) {
    my $cached = read_at($scratch, $chunk->{scratch_offset}, $chunk->{bytes});
    my $stored = read_at($file, $chunk->{offset}, $chunk->{bytes});
    next if $cached eq $stored;

    # A byte beyond the end of the stored file differs, even if it is zero.
    my $differences = (substr($cached, 0, length $stored) ^ $stored) . "\1" x ($chunk->{bytes} - length $stored);
    for (my $start = 0; $start < $chunk->{bytes}; $start += $SECTOR_BYTES) {
      my $sector = substr $differences, $start, $SECTOR_BYTES;
      my ($from, $to) = nonzero_range($sector) or next;
      my $offset = $chunk->{offset} + $start;
      push @sectors, {
        offset => $offset,
        scratch_offset => $chunk->{scratch_offset} + $start,
        bytes => length $sector,
        from => $offset + $from,
        to => $offset + $to,
      };
    }
  }
  return @sectors;
}

# Draws how many of a file's lost sectors a torn write has stored after all.
sub draw_kept_sectors {
  my ($lost_count) = @_;
  # Linux writes each file back on its own, so one may be whole while another, written earlier, is not.
  return $lost_count if rand() < $CHANCE_OF_WHOLE_FILE;
  return 0 if $lost_count == 1;
  return 1 + int rand($lost_count - 1);
}

# Applies the fate to one file from `remember_cache`. If the file now lacks something, this returns the change as
# [path, kind, offset, bytes]. For tear and zero, the journal must have been committed, so that only data differs.
sub apply_fate {
  my ($scratch, $fate, $cached) = @_;
  my ($path, $size) = @$cached{qw(path size)};
  my ($inode, $stored_size) = (lstat $path)[1, 7];

  # The file has lost its name in the cut. If it had no dirty chunks, its data was synced and only the name is lost.
  if (!-f _ || $inode != $cached->{inode} || !is_on_disk($path)) {
    return [$path, "dropped", 0, $size] if @{ $cached->{chunks} };
    return [$path, "name-lost", 0, 0];
  }

  open my $file, "+<", $path or die "$path: $!\n";
  my @lost = lost_sectors($scratch, checked_handle($file), $cached->{chunks});
  return if !@lost;

  my $kept = $fate eq "tear" ? draw_kept_sectors(scalar @lost) : 0;
  for my $sector (splice @lost, 0, $kept) {
    write_at($file, $sector->{offset}, read_at($scratch, $sector->{scratch_offset}, $sector->{bytes}));
  }
  return if !@lost;

  # A file system may store the new size of a file before its data. To imitate that, the file is extended with zeros.
  if ($stored_size < $size && ($fate eq "zero" || $kept > 0 && rand() < $CHANCE_OF_FULL_SIZE)) {
    truncate $file, $size or die "$path: $!\n";
  }

  my $first = $lost[0];
  my $last = $lost[-1];
  # The change counts as "zeroed" only if the lost range reaches the end of the file, and begins with zeros. Zeros in
  # the middle of a preallocated file were there before the write too, so they show the node nothing unusual.
  my $reaches_end = $last->{offset} + $last->{bytes} == $size;
  my $has_zeros = $reaches_end && read_at($file, $first->{from}, $first->{to} - $first->{from}) =~ /\A\0+\z/;

  my $kind = "dropped";
  if ($kept > 0) { $kind = "torn" }
  elsif ($has_zeros) { $kind = "zeroed" }
  return [$path, $kind, $first->{from}, $last->{to} - $first->{from}];
}
