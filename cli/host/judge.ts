// The process of a judge, which makes the verdicts and the reports of a host's runs, one after another (judges.ts).
import { atSpeed } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { History, learnSecrets } from "../../history/index.js";
import { sourceOf, storedTest } from "../../plan/index.js";
import {
  failureOf,
  judgeRun,
  restoredRecord,
  type Plan,
  type PreparedTest,
  type SystemWithParts,
} from "../../run/index.js";
import { offeredCommands } from "../offered-commands.js";
import { judgingInBatch } from "../perform-run.js";
import type { FromJudge, Judgement, RunToJudge, ToJudge } from "./judge-messages.js";

/** Without a callback, sending to a parent that is gone would raise an unhandled error. */
const send = (message: FromJudge): unknown => process.connected && process.send?.(message, () => undefined);

/** The systems of earlier runs, by what has chosen them. Loading a compose file takes seconds. */
const systems = new Map<string, SystemWithParts>();

async function testOf(plan: Plan): Promise<PreparedTest> {
  const source = sourceOf(plan);
  const { system: name, system_version: version, settings, on, workload, build } = plan;
  const key = JSON.stringify([name, version, settings, on, workload.name, build, source.options]);
  const system = systems.get(key) ?? (await source.load());
  systems.set(key, system);
  return { ...storedTest(plan, system), system: atSpeed(system, plan) };
}

async function judgementOf(run: RunToJudge, history: History): Promise<Judgement> {
  const { plan, provenance, bugs = [], memory, record, files, secrets } = run;
  learnSecrets(secrets);

  const test = await testOf(plan).catch(messageOf);
  if (typeof test === "string") return { type: "unable", why: test };

  const observer = { note: (text: string) => void send({ type: "note", text }), progress: () => undefined };
  const input = { ...test, bugs, memory, observer, ...offeredCommands({ plan, provenance }) };
  try {
    return { type: "judged", judged: await judgeRun(input, files, restoredRecord(record, history), judgingInBatch) };
  } catch (error) {
    return { type: "failed", failure: failureOf(error) };
  }
}

/** Judges the runs that the parent process sends. If that dies, the run under way still gets its stored verdict. */
export function judgeRuns(): void {
  let history = new History();
  let judging: Promise<unknown> = Promise.resolve();

  process.on("message", (message: ToJudge) => {
    if (message.type === "events") {
      for (const event of message.events) history.append(event);
      return;
    }

    judging = judgementOf(message.run, history).then(send);
    history = new History();
  });

  const exit = (): void => void judging.finally(() => process.exit(0));
  process.once("disconnect", exit);
  if (!process.connected) exit();
}
