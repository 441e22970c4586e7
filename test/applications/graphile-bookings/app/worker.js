import { EventEmitter } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { run } from "graphile-worker";
import { pool } from "./db.js";
import { taskList } from "./tasks.js";

// Graphile Worker keeps a lock for four hours, backs off exponentially, and gives up after 25 attempts. This statement shortens the
// first two, and resets the count.
const REVIVE_JOBS = `
  UPDATE graphile_worker._private_jobs
  SET locked_at = NULL, locked_by = NULL, attempts = 0, run_at = least(run_at, now() + interval '1 second')
  WHERE id IN (
    SELECT id FROM graphile_worker._private_jobs
    WHERE locked_at < now() - interval '5 seconds' OR (locked_at IS NULL AND attempts > 0)
    FOR UPDATE SKIP LOCKED
  )`;

async function reviveJobs() {
  try {
    await pool.query(REVIVE_JOBS);
    return true;
  } catch (error) {
    console.warn(`The worker could not revive jobs: ${error.message}`);
    return false;
  }
}

async function keepRevivingJobs() {
  for (;;) {
    await sleep(1000);
    await reviveJobs();
  }
}

function quit(reason) {
  console.error(`The worker ends, and expects a restart: ${reason}`);
  process.exit(1);
}

// Graphile Worker does not await the statement that completes or fails a job. If that is lost, the job's lock expires.
process.on("unhandledRejection", (error) => console.warn(`A background statement has failed: ${String(error)}`));

// The worker starts only once the database answers.
while (!(await reviveJobs())) await sleep(500);
void keepRevivingJobs();

// Graphile Worker can back off for minutes, and never repeats a failed lookup of its tasks. A restart cures both.
const watchdog = setTimeout(() => quit("No poll has succeeded for 8 s."), 8000);
const events = new EventEmitter();
for (const event of ["worker:getJob:empty", "job:start"]) events.on(event, () => watchdog.refresh());

try {
  const runner = await run({ pgPool: pool, taskList, events, concurrency: 4, pollInterval: 1000, parsedCronItems: [] });
  await runner.promise;
  quit("The runner has stopped.");
} catch (error) {
  quit(error.message);
}
