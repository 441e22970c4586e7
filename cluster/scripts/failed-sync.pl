# A part of disk-holder.pl: makes a file lose the data that a failed sync has not stored.
#
# When writing back fails, Linux marks the pages clean and may evict them at once. A later read then returns what the
# disk has, and a second fsync succeeds without storing anything. To imitate that, this script reads the file's blocks
# from the disk's image, past the page cache, and writes them over the cached content wherever the two differ.

# Returns what the disk has of this part of a file. A block that is not written yet reads as zeros.
# FIEMAP says where the extents of a file lie on the disk; Linux's Documentation/filesystems/fiemap.rst has its layout.
sub stored_bytes {
  my ($image, $file, $offset, $length) = @_;
  my $FS_IOC_FIEMAP = 0xC020660B;
  # Flags of an extent: it is the last one, it has no place on the disk yet, or it has a place but no data.
  my $LAST = 0x1;
  my $DELALLOC = 0x4;
  my $UNWRITTEN = 0x800;
  my $HEADER_BYTES = 32;
  my $EXTENT_BYTES = 56;
  my $BLOCK_BYTES = 4096;

  my $max_extents = 2 + int($length / $BLOCK_BYTES);
  my $map = pack("Q Q L L L L", $offset, $length, 0, 0, $max_extents, 0) . "\0" x ($EXTENT_BYTES * $max_extents);
  ioctl(checked_handle($file), $FS_IOC_FIEMAP, $map) or die "fiemap: $!\n";
  my $extent_count = unpack("x20 L", $map);

  my $stored = "\0" x $length;
  for my $index (0 .. $extent_count - 1) {
    my $extent = substr $map, $HEADER_BYTES + $EXTENT_BYTES * $index, $EXTENT_BYTES;
    my ($logical, $physical, $bytes, $flags) = unpack("Q Q Q x16 L", $extent);
    next if $flags & ($DELALLOC | $UNWRITTEN);
    die "fiemap: an extent has the flags $flags\n" if $flags & ~$LAST;

    # Copy the part of the extent that lies within the requested range.
    my $from = $logical > $offset ? $logical : $offset;
    my $to = $logical + $bytes < $offset + $length ? $logical + $bytes : $offset + $length;
    next if $to <= $from;
    substr($stored, $from - $offset, $to - $from) = read_at($image, $physical + $from - $logical, $to - $from);
  }
  return $stored;
}

# The request `lose`: gives a file the content that the disk has, and keeps its size. Answers "OFFSET BYTES" for the
# range that has changed. The answer is empty if nothing has, or if the file is not on this disk.
sub lose {
  my ($folder, $image, $device_number, $inode) = @_;
  my $O_RDWR = 2;
  my $O_NOATIME = 01000000;
  my $SEEK_DATA = 3;
  my $READ_BYTES = 1 << 20;

  return "" if (stat open_root())[0] != $device_number;
  my ($path) = split /\0/, eval { run("find", $folder, "-xdev", "-inum", $inode, "-print0", "-quit") };
  sysopen(my $file, $path // "", $O_RDWR | $O_NOATIME) or return "";

  my $offset = 0;
  my ($lost_from, $lost_to);
  # SEEK_DATA skips the holes of the file, and fails at its end.
  while (my $start = sysseek $file, $offset, $SEEK_DATA) {
    my $length = sysread($file, my $cached, $READ_BYTES) or last;
    my $stored = stored_bytes($image, $file, 0 + $start, $length);
    $offset = $start + $length;
    next if $cached eq $stored;

    my ($from, $to) = nonzero_range($cached ^ $stored);
    write_at($file, $start + $from, substr $stored, $from, $to - $from);
    $lost_from //= $start + $from;
    $lost_to = $start + $to;
  }
  return defined $lost_from ? "$lost_from " . ($lost_to - $lost_from) : "";
}
