// Gives a crash point the same name on all nodes and in all runs, and matches names against patterns.
//
// Paths and log lines contain parts that differ each time, such as numbers, times and random names. In a path, each
// such part becomes `#`. A log line is reduced to its first constant words:
//
//   member/wal/0000000000000001-00000000000003e8.wal   ->   member/wal/#-#.wal
//   12:00:01 INFO saved snapshot 42                    ->   INFO saved snapshot
//
// A word is a run of letters and digits. Whether a word is random can only be guessed, so these rules are heuristics.
enum { MAX_LOG_WORDS = 6, MIN_RANDOM_LENGTH = 6 };

// The lengths of "tmp", and of the random part that Python's tempfile module appends.
enum { TMP_LENGTH = 3, PYTHON_RANDOM_LENGTH = 8 };

static int word_length(const char *word) {
  int length = 0;
  while (is_alphanumeric(word[length])) length++;
  return length;
}

// Whether a word is a number, or looks drawn at random. `currentEpoch`, `MANIFEST` and `db` do not.
static bool is_variable(const char *word, int length) {
  int hex_digits = 0;
  int digit_runs = 0;
  int lower = 0;
  int upper = 0;
  // The capitals that do not begin a word of camelCase, which means that two small letters do not follow.
  int odd_capitals = 0;

  for (int index = 0; index < length; index++) {
    char c = word[index];
    // Setting the bit of ' ' turns a capital into a small letter.
    hex_digits += is_digit(c) || (c | ' ') <= 'f';
    digit_runs += is_digit(c) && !is_digit(word[index + 1]);
    lower += is_lower(c);
    upper += is_upper(c);
    odd_capitals += is_upper(c) && !(is_lower(word[index + 1]) && is_lower(word[index + 2]));
  }

  // A decimal or hexadecimal number. A short word without any digit, such as `feed`, is taken for a real word.
  if (skip_prefix(word, "0x") || (hex_digits == length && (digit_runs || length >= 8))) return true;

  // A long word is random if it mixes digits and cases as names do not, or has very many capitals.
  if (length < MIN_RANDOM_LENGTH) return false;
  return digit_runs > 1 || (upper && digit_runs) || (lower && odd_capitals) || upper >= 12;
}

// Whether the word after this one is probably random, even if it looks like a real word. That is so after `tmp` or
// `temp`, and after a capital, a digit and a capital, such as `R3F`, unless the word is the name of a folder.
static bool announces_random(const char *word, int length) {
  if (word[length] == '/') return false;
  if (length == 4) return skip_prefix(word, "temp");
  return length == 3 && (skip_prefix(word, "tmp") || (is_upper(word[0]) && is_digit(word[1]) && is_upper(word[2])));
}

// Python makes a temporary name by appending eight random letters, digits and underscores to `tmp`, or to a name with
// its extension. Returns the length of such a part if it begins at `word`, or else 0. `before` is the preceding byte.
static int temporary_length(const char *word, char before) {
  int length = 0;
  while (is_lower(word[length]) || is_digit(word[length]) || word[length] == '_') length++;
  if (skip_prefix(word, "tmp")) return length == TMP_LENGTH + PYTHON_RANDOM_LENGTH ? length : 0;

  // An extension of three or four letters, and then the random part, at the end of the path.
  return before == '.' && !word[length] && length >= 3 + PYTHON_RANDOM_LENGTH && length <= 4 + PYTHON_RANDOM_LENGTH
             ? length
             : 0;
}

// Appends a path, with `#` for each part that varies, and `?` for each `*` and each byte that is not printable ASCII.
static void append_path_pattern(Text *point, const char *path) {
  bool is_announced = false;
  while (*path) {
    int temporary = temporary_length(path, point->bytes[point->length - 1]);
    int length = temporary ?: word_length(path);

    if (length == 0) {
      append_byte(point, *path < ' ' || *path > '~' || *path == '*' ? '?' : *path);
      path++;
      continue;
    }

    if (skip_prefix(path, "tmp") && length >= TMP_LENGTH + MIN_RANDOM_LENGTH) append_text(point, "tmp#");
    else if (temporary || is_variable(path, length) || (is_announced && length >= MIN_RANDOM_LENGTH))
      append_text(point, "#");
    else {
      // The word stays, but each run of digits in it becomes one `#`.
      for (int index = 0; index < length; index++) {
        if (!is_digit(path[index])) append_byte(point, path[index]);
        else if (!is_digit(path[index + 1])) append_text(point, "#");
      }
    }

    is_announced = announces_random(path, length);
    path += length;
  }
}

static bool is_date_word(const char *word, int length) {
  if (length != 3) return false;
  char name[] = {word[0], word[1], word[2], ' ', 0};
  return skip_past("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun UTC ", name);
}

// Appends the first constant words of a log line, and returns whether it has any. Of a line in JSON or logfmt, only the
// message counts. Text between two spaces is skipped if it has a digit or a slash, as times, addresses and paths do.
static bool append_log_words(Text *point, const char *line) {
  const char *message = skip_past(line, "\"msg\":\"") ?: skip_past(line, "\"message\":\"") ?: skip_past(line, "msg=\"");
  char terminator = message ? '"' : 0;
  int words = 0;

  for (const char *cursor = message ?: line; *cursor && *cursor != terminator;) {
    // Find the end of the text up to the next space.
    const char *end = cursor;
    bool is_constant = true;
    for (; *end > ' ' && *end != terminator; end++) is_constant &= !is_digit(*end) && *end != '/';

    if (end == cursor) cursor++;
    while (cursor < end) {
      int length = word_length(cursor);
      if (is_constant && length > 1 && !is_variable(cursor, length) && !is_date_word(cursor, length)) {
        if (words > 0) append_text(point, " ");
        for (int index = 0; index < length; index++) append_byte(point, cursor[index]);
        if (++words == MAX_LOG_WORDS) return true;
      }
      cursor += length ?: 1;
    }
  }
  return words > 0;
}

// Whether the text matches the first of several patterns, which ends at a tab. In a pattern, `*` matches any text.
static bool matches_first(const char *pattern, const char *text) {
  // After a mismatch, the last star takes one more byte, and matching continues from these two positions.
  const char *after_star = NULL;
  const char *retry = NULL;

  while (*text) {
    if (*pattern == '*') {
      after_star = ++pattern;
      retry = text;
    } else if (*pattern == *text) {
      pattern++;
      text++;
    } else if (after_star) {
      pattern = after_star;
      text = ++retry;
    } else return false;
  }

  while (*pattern == '*') pattern++;
  return !*pattern || *pattern == '\t';
}

// Whether the text matches any of the patterns, which are separated by tabs.
static bool matches(const char *patterns, const char *text) {
  while (patterns && !matches_first(patterns, text)) patterns = skip_past(patterns, "\t");
  return patterns;
}
