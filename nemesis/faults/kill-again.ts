// Kills nodes again while they recover. Unlike `crash-loop`, it does not wait until they are ready.
import * as v from "valibot";
import { allOrFirstError } from "../../common/index.js";
import { type NodeName, type NodeStatus } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import { planOnNodes } from "./planning.js";
import { confirmAll, confirmGathered } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { endsWithRestart, confirmRecovered, confirmStopped } from "./processes.js";

/** All lives together must fit into the time limit of one call. */
export const maxUpMs = 5_000;

export const killAgain = defineKind("kill-again", {
  fields: {
    times: v.pipe(whole(1, 3), v.description("The kills after the first.")),
    up_ms: v.pipe(
      whole(1, maxUpMs),
      v.description("The time from a start to the next kill. It ends early if a target names a leader."),
    ),
  },
  ...endsWithRestart,
  description:
    "Kills the target, starts it, and kills it again while it recovers. With all nodes as the target and `up_ms` below an election, no leader is elected in between. Afterwards it starts again.",
  confirmedOn: "each process exited before the next start, and the last one has exited",
  begins: ({ times }, targets) => `Killed ${times + 1} times in a row: ${targets.slice(0, 4).join(", ")}`,
  countsAs: () => ["kill-again", "kill"],
  needs: ["kill"],
  plan: planOnNodes((nodes, { times, up_ms: upMs }) => killRepeatedly(nodes, times, upMs)),
  draw: ({ members, between }) => ({
    target: { by: "name", nodes: members },
    times: 1,
    up_ms: between(1_000, 200),
  }),
  onlyByName: true,
});

const namesLeader = ({ groups }: NodeStatus): boolean => groups.some(({ leader }) => leader != null);

function killRepeatedly(nodes: readonly NodeName[], times: number, upMs: number): Action {
  const lives: JsonValue[] = [];
  return {
    async begin(_, control) {
      while (lives.length < times) {
        await allOrFirstError(nodes.map((node) => control.stopAndWait(node, "kill")));
        await allOrFirstError(nodes.map((node) => control.startIfDown(node)));
        const led = await control.withTimeout(upMs, (done) =>
          Promise.race(nodes.map((node) => control.waitForStatus(node, namesLeader, done))),
        );
        lives.push({ had_leader: led !== null });
      }
      await allOrFirstError(nodes.map((node) => control.stop(node, "kill")));
    },
    end: (_, control) => allOrFirstError(nodes.map((node) => control.startIfDown(node))),
    startsNodes: true,
    hasSteps: true,
    callMustSucceed: true,
    confirmOn: ({ last }) =>
      confirmAll(
        confirmGathered(() => ({ confirmed: true, evidence: { extra: { lives } } })),
        confirmStopped(nodes, last),
      ),
    confirmOff: ({ last }) => confirmRecovered(nodes, last),
  };
}
