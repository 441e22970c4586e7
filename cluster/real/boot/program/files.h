// Reads and writes small files, each with a single system call. All functions but `path_in` return the number of bytes
// or the negative errno.

// Stores "FOLDER/NAME" in `path`, and returns that string.
static const char *path_in(Text *path, const char *folder, const char *name) {
  set_text(path, folder);
  append_text(path, "/");
  append_text(path, name);
  return path->bytes;
}

static long read_file(const char *path, void *bytes, long capacity) {
  long file = sys(openat, AT_FDCWD, path, O_RDONLY);
  if (file < 0) return file;

  long length = sys(read, file, bytes, capacity);
  sys(close, file);
  return length;
}

// After an error, the text is empty.
static long read_text(Text *text, const char *path) {
  long length = read_file(path, text->bytes, sizeof text->bytes - 1);
  truncate_text(text, length < 0 ? 0 : length);
  return length;
}

// `flags` are those of open(2), besides O_WRONLY.
static long write_file(const char *path, int flags, const void *bytes, long length) {
  long file = sys(openat, AT_FDCWD, path, O_WRONLY | flags, 0644);
  if (file < 0) return file;

  long written = sys(write, file, bytes, length);
  sys(close, file);
  return written;
}
