// The settings and files of a PostgreSQL server, alone or under Patroni.
import { realpathSync } from "node:fs";
import { basename, dirname } from "node:path";

/** Log segments of 1 MB keep the folder of a failed run small. MD5 makes a login cheaper than SCRAM does. */
export const initdbOptions = { auth: "md5", locale: "C", encoding: "UTF8", "wal-segsize": "1" };

export const parameters = {
  // No Unix socket, because the path of a run's folder is too long for one.
  unix_socket_directories: "",
  // With the default type, a killed server would leave files in /dev/shm.
  dynamic_shared_memory_type: "mmap",
  shared_buffers: "16MB",
  // The workloads cause many deadlocks. With the default time-out, each would block its keys for a second.
  deadlock_timeout: "20ms",
  // A client behind a cut link must not keep its locks.
  idle_in_transaction_session_timeout: "10s",
  // The errors of clients are not logged, because the history has them already.
  log_min_messages: "log",
  jit: "off",
};

/** A PANIC, or a server process that died of SIGABRT (6) or SIGSEGV (11). */
export const crashPatterns = [/ PANIC: /, /was terminated by signal (?:6|11)\b/];

/** Returns `bin`, the folder with the server's programs, and `needs`, all files that a container image must have. */
export function installationOf(server: string): { readonly bin: string; readonly needs: readonly string[] } {
  const bin = dirname(realpathSync(server));
  const home = dirname(bin);
  const modules = ["plpgsql", "dict_snowball", "libpqwalreceiver"].map((name) => `${home}/lib/${name}.so`);
  return { bin, needs: [bin, ...modules, `/usr/share/postgresql/${basename(home)}`, "/usr/share/zoneinfo/UTC", "rm"] };
}
