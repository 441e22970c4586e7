// A server of registers with one thread for each connection. It has the arguments, the requests and the log of
// server.go. In the variant `shared-buffer`, all threads pass the answers of reads through one buffer.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <pthread.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { WORD_BYTES = 256, MAX_KEYS = 200000 };

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static FILE *log_file;
static bool shares_buffer;

static char *value_of(char *key) {
  ENTRY *entry = hsearch((ENTRY){key, NULL}, FIND);
  if (!entry) entry = hsearch((ENTRY){strdup(key), strcpy(malloc(WORD_BYTES), "null")}, ENTER);
  return entry->data;
}

static const char *store(char *key, const char *value) {
  if (fprintf(log_file, "\n%s %s ;", key, value) < 0 || fflush(log_file)) err(1, "cannot write the log");
  strcpy(value_of(key), value);
  return "true";
}

static void send_answer(int connection, const char *answer) {
  char line[WORD_BYTES + 1];
  send(connection, line, sprintf(line, "%s\n", answer), MSG_NOSIGNAL);
}

static void handle(int connection, const char *line) {
  static char shared_buffer[WORD_BYTES];
  char own_buffer[WORD_BYTES], key[WORD_BYTES], value[WORD_BYTES], expected[WORD_BYTES];
  int word_count = sscanf(line, "%*s %255s %255s %255s", key, value, expected);
  const char *answer;

  pthread_mutex_lock(&mutex);
  if (word_count == 1) answer = strcpy(own_buffer, value_of(key));
  else if (word_count == 2 || strcmp(value_of(key), expected) == 0) answer = store(key, value);
  else answer = strcpy(own_buffer, value_of(key));
  pthread_mutex_unlock(&mutex);

  if (shares_buffer && word_count == 1) answer = strcpy(shared_buffer, answer);
  send_answer(connection, answer);
}

static void *serve(void *requests) {
  char line[4 * WORD_BYTES];
  while (fgets(line, sizeof line, requests) && strchr(line, '\n')) handle(fileno(requests), line);
  fclose(requests);
  return NULL;
}

static void open_log(const char *folder) {
  if (chdir(folder) || !(log_file = fopen("log", "a+"))) err(1, "cannot open the log");

  char line[4 * WORD_BYTES], key[WORD_BYTES], value[WORD_BYTES], mark;
  while (fgets(line, sizeof line, log_file))
    if (sscanf(line, "%255s %255s %c", key, value, &mark) == 3) strcpy(value_of(key), value);
  if (ferror(log_file)) err(1, "cannot read the log");
}

int main(int count, char **arguments) {
  if (count != 4) errx(2, "expected a variant, an address and a folder");
  shares_buffer = strcmp(arguments[1], "shared-buffer") == 0;
  hcreate(MAX_KEYS);
  open_log(arguments[3]);

  struct sockaddr_in address = {.sin_family = AF_INET};
  address.sin_addr.s_addr = inet_addr(strtok(arguments[2], ":"));
  address.sin_port = htons(atoi(strtok(NULL, ":")));
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (bind(listener, &address, sizeof address) || listen(listener, 128)) err(1, "cannot listen");

  for (pthread_t thread;;) {
    FILE *requests = fdopen(accept(listener, NULL, NULL), "r");
    if (requests && pthread_create(&thread, NULL, serve, requests) == 0) pthread_detach(thread);
  }
}
