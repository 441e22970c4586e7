// Gives a point the same name on all nodes and in all runs. A word is a run of letters and digits.
enum { MOST_LOG_WORDS = 6, LEAST_RANDOM_LETTERS = 6 };

static int word_length(const char *word) {
  int length = 0;
  while (is_in_word(word[length])) length++;
  return length;
}

// Whether a word is a number, or looks drawn at random. `currentEpoch`, `MANIFEST` and `db` do not.
static bool varies(const char *word, int length) {
  int hex = 0, numbers = 0, lower = 0, upper = 0, odd_capitals = 0;
  for (int at = 0; at < length; at++) {
    char c = word[at];
    hex += is_digit(c) || (c | ' ') <= 'f';
    numbers += is_digit(c) && !is_digit(word[at + 1]);
    lower += is_lower(c);
    upper += is_upper(c);
    odd_capitals += is_upper(c) && !(is_lower(word[at + 1]) && is_lower(word[at + 2]));
  }
  if (after(word, "0x") || (hex == length && (numbers || length >= 8))) return true;
  if (length < LEAST_RANDOM_LETTERS) return false;
  return numbers > 1 || (upper && numbers) || (lower && odd_capitals) || upper >= 12;
}

// A random word can look like a real one. But `tmp.` and a tag such as `R3F-` announce it.
static bool announces_random(const char *word, int length) {
  if (word[length] == '/') return false;
  if (length == 4) return after(word, "temp");
  return length == 3 && (after(word, "tmp") || (is_upper(word[0]) && is_digit(word[1]) && is_upper(word[2])));
}

// Python appends eight random letters, digits and underscores to `tmp`, or to a name with its extension.
// Returns the length of such an end of a name, or 0.
static int temporary_length(const char *word, char before) {
  int length = 0;
  while (is_lower(word[length]) || is_digit(word[length]) || word[length] == '_') length++;
  if (after(word, "tmp")) return length == 3 + 8 ? length : 0;
  return before == '.' && !word[length] && length >= 3 + 8 && length <= 4 + 8 ? length : 0;
}

static void add_path_pattern(Text *point, const char *path) {
  bool is_announced = false;
  while (*path) {
    int temporary = temporary_length(path, point->bytes[point->length - 1]);
    int length = temporary ?: word_length(path);
    if (length == 0) {
      add_byte(point, *path < ' ' || *path > '~' || *path == '*' ? '?' : *path);
      path++;
      continue;
    }
    if (after(path, "tmp") && length >= 3 + LEAST_RANDOM_LETTERS) add(point, "tmp#");
    else if (temporary || varies(path, length) || (is_announced && length >= LEAST_RANDOM_LETTERS)) add(point, "#");
    else
      for (int at = 0; at < length; at++) {
        if (!is_digit(path[at])) add_byte(point, path[at]);
        else if (!is_digit(path[at + 1])) add(point, "#");
      }
    is_announced = announces_random(path, length);
    path += length;
  }
}

static bool is_of_date(const char *word, int length) {
  if (length != 3) return false;
  char name[] = {word[0], word[1], word[2], ' ', 0};
  return after_first("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun UTC ", name);
}

// Adds the first words of a line's message, and says whether it has any. It leaves out all that
// stands between two spaces if that holds a digit or a slash, as times, addresses and paths do.
static bool add_log_words(Text *point, const char *line) {
  const char *message = after_first(line, "\"msg\":\"") ?: after_first(line, "\"message\":\"") ?: after_first(line, "msg=\"");
  char last = message ? '"' : 0;
  int words = 0;
  for (const char *at = message ?: line; *at && *at != last;) {
    const char *end = at;
    bool is_steady = true;
    for (; *end > ' ' && *end != last; end++) is_steady &= !is_digit(*end) && *end != '/';
    if (end == at) at++;
    while (at < end) {
      int length = word_length(at);
      if (is_steady && length > 1 && !varies(at, length) && !is_of_date(at, length)) {
        if (words > 0) add(point, " ");
        for (int index = 0; index < length; index++) add_byte(point, at[index]);
        if (++words == MOST_LOG_WORDS) return true;
      }
      at += length ?: 1;
    }
  }
  return words > 0;
}

// `*` matches any text. The pattern ends at a tab, which no point has.
static bool matches_first(const char *pattern, const char *text) {
  const char *after_star = NULL, *retry = NULL;
  while (*text) {
    if (*pattern == '*') after_star = ++pattern, retry = text;
    else if (*pattern == *text) pattern++, text++;
    else if (after_star) pattern = after_star, text = ++retry;
    else return false;
  }
  while (*pattern == '*') pattern++;
  return !*pattern || *pattern == '\t';
}

// Tabs separate the patterns.
static bool matches(const char *patterns, const char *text) {
  while (patterns && !matches_first(patterns, text)) patterns = after_first(patterns, "\t");
  return patterns;
}
