// The fault `kill-again` kills nodes again while they recover from a kill.
//
//   kill -> start -> up for `up_ms`, or until a leader is known -> kill -> … -> the fault lasts -> start
//
// The fault stands for a crash during recovery, and finds nodes that destroy or rewrite their old state before the new
// one is durable. Unlike `crash-loop`, which is a series of ordinary kills, it does not wait until the nodes are ready.
// The fault is confirmed when each process has exited before the next start, and the last one has exited too.
import * as v from "valibot";
import { allOrFirstError } from "../../common/index.js";
import { type NodeName, type NodeStatus } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import { planOnNodes } from "./planning.js";
import { confirmAll, confirmGathered } from "./confirmation.js";
import { defineKind, listTargets } from "./definition.js";
import { whole } from "./fields.js";
import { endsWithRestart, confirmRecovered, confirmStopped } from "./processes.js";

/** The longest `up_ms`. All starts and kills together must fit into the time limit of one call of an action. */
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
    "Kills the target, starts it, and kills it again while it recovers. The node runs for at most `up_ms` in between, and `times` says how many kills follow the first. If the target is a whole group and `up_ms` is shorter than an election, no leader is elected between the kills. When the fault ends, the node starts again.",
  confirmedOn: "each process exited before the next start, and the last one has exited",
  begins: ({ times }, targets) => `Killed ${times + 1} times in a row: ${listTargets(targets)}`,
  countsAs: () => ["kill-again", "kill"],
  needs: ["kill"],
  phrase: (_, { nodes }) => `killed ${nodes} several times in a row`,
  worksWithoutLoad: true,
  takesMajority: true,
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
  /** One entry of evidence for each life of the nodes, which is the time from a start to the next kill. */
  const lives: JsonValue[] = [];

  return {
    async begin(_, control) {
      while (lives.length < times) {
        await allOrFirstError(nodes.map((node) => control.stopAndWait(node, "kill")));
        await allOrFirstError(nodes.map((node) => control.startIfDown(node)));
        const statusWithLeader = await control.withTimeout(upMs, (done) =>
          Promise.race(nodes.map((node) => control.waitForStatus(node, namesLeader, done))),
        );
        lives.push({ had_leader: statusWithLeader !== null });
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
