// Faults in which a part of a node stands still while the rest of it runs on. The node never notices that it was away.
import { allOrFirstError } from "../../common/index.js";
import { partOf, type NodeName, type Point } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import { confirmGathered } from "./confirmation.js";
import { point } from "./crash-point.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { optional, whole } from "./fields.js";
import { planOnNodes } from "./planning.js";

const stopMs = 2_000;

export const partialPauseFaults = [
  defineKind("pause-program", {
    fields: {
      program: optional(whole(0), "Which one, in the order of their names; the count wraps around. Default: 0."),
    },
    description:
      "Pauses one program of the target with SIGSTOP, such as an agent but not its database. Shells do not count.",
    confirmedOn: "a process of that program is stopped",
    confirmedOff: "none of its processes is stopped",
    needs: ["pause-program"],
    onlyByName: true,
    plan: planOnNodes((nodes, { program = 0 }) => pauseProgram(nodes, program)),
    draw: ({ target, members, random }) => ({
      target: target(singleNodeRoles.slice(0, members.length)),
      program: random.integer(0, 5),
    }),
  }),
  defineKind("slow-call", {
    fields: { point: optional(point, "Default: `sync *`.") },
    description: "Holds the target's calls at a [crash point](deep.md#crash-points), and then lets them succeed.",
    confirmedOn: "the interceptor has reported a held call",
    confirmedOff: "the interceptor has let it go on",
    title: (spec) => `slow-call: ${spec.point ?? "sync *"}`,
    needs: ["crash-points"],
    onlyByName: true,
    plan: planOnNodes((nodes, spec) => holdCalls(nodes, spec.point ?? "sync *")),
    draw: ({ target, members }) => ({ target: target(singleNodeRoles.slice(0, members.length)) }),
  }),
] as const;

const seenBy = (nodes: readonly NodeName[], seen: ReadonlyMap<NodeName, JsonValue>) => () =>
  confirmGathered(() => ({ confirmed: seen.size === nodes.length, evidence: { extra: Object.fromEntries(seen) } }));

function pauseProgram(nodes: readonly NodeName[], place: number): Action {
  const chosen = new Map<NodeName, string>();
  const paused = new Map();
  const resumed = new Map();
  const set =
    (isPaused: boolean): Action["begin"] =>
    (cluster, control) =>
      allOrFirstError(
        nodes.map(async (node) => {
          const programs = partOf(cluster, "nodePrograms");
          const names = (await programs.observe(node)).map(({ name }) => name).toSorted();
          const program = chosen.get(node) ?? names[place % names.length] ?? "";
          chosen.set(node, program);
          await programs.setPaused(node, program, isPaused);
          const isSet = async (): Promise<boolean> =>
            (await programs.observe(node)).some((one) => one.name === program && one.isPaused) === isPaused;
          if (await control.pollUntil(isSet, stopMs)) (isPaused ? paused : resumed).set(node, { program });
        }),
      );
  return {
    begin: set(true),
    end: set(false),
    outlastsFinalHeal: () => true,
    confirmOn: seenBy(nodes, paused),
    confirmOff: seenBy(nodes, resumed),
  };
}

function holdCalls(nodes: readonly NodeName[], pattern: Point): Action {
  const held = new Map<NodeName, JsonValue>();
  const released = new Map<NodeName, JsonValue>();
  let stopListening = (): void => undefined;
  return {
    async begin(cluster) {
      const interceptors = partOf(cluster, "interceptors");
      stopListening = interceptors.listen(({ type, node, point: at }) => {
        if (type === "reached" && nodes.includes(node)) held.set(node, { point: at });
      });
      await allOrFirstError(nodes.map((node) => interceptors.arm(node, { point: pattern, skip: 0, act: "hold" })));
    },
    async end(cluster) {
      stopListening();
      await allOrFirstError(nodes.map((node) => partOf(cluster, "interceptors").release(node)));
      for (const node of nodes) released.set(node, "released");
    },
    confirmOn: seenBy(nodes, held),
    confirmOff: seenBy(nodes, released),
  };
}
