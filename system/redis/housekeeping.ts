// What the clients of Redis do beside the workload, in a run with thresholds (../common/housekeeping.ts).
//
// The tasks use the databases 1 and 2, while the workload has the database 0. So the stream to the replicas and the
// append-only file keep changing their database. A server that resumes either in the wrong one misplaces the workload's
// writes, or flushes them. Each task is a script, whose SELECT does not affect its connection.
import type { Redis } from "ioredis";
import type { Task } from "../common/housekeeping.js";

/** A task of these commands, in which `#` stands for the task's serial number. */
function inScratchDatabase(...commands: readonly string[]): Task<Redis> {
  const calls = ["SELECT 1", ...commands].map((command) => {
    const words = command.split(" ").map((word) => (word === "#" ? "ARGV[1]" : JSON.stringify(word)));
    return `redis.call(${words.join(", ")})`;
  });
  return (redis, serial) => redis.eval(["#!lua", ...calls].join("\n"), 0, serial);
}

export const tasks: readonly Task<Redis>[] = [
  inScratchDatabase("HSET hash # #", "ZADD ranking # #", "RPUSH list # #", "LTRIM list -20 -1"),
  // A primary rewrites each of these commands for its replicas, because its result depends on chance or on the time.
  inScratchDatabase("SADD set a b #", "SPOP set", "INCRBYFLOAT sum 0.1", "XADD stream MAXLEN ~ 20 * serial #"),
  inScratchDatabase("SET draft #", "RENAME draft final", "COPY final copy DB 2 REPLACE", "UNLINK final"),
  inScratchDatabase("SELECT 2", "FLUSHDB ASYNC"),
];
