// Small records of runs, written by hand step by step.
import { nodeName } from "../../../../cluster/index.js";
import {
  History,
  type FaultEvidence,
  type HistoryEvent,
  type JsonValue,
  type PowerCutRecord,
  type RunnerDetails,
} from "../../../../history/index.js";
import { builtInWorkloads } from "../../../../workloads/index.js";
import { effectiveFaults } from "../../documented.js";
import { testedIn, type ListInput } from "../list.js";
import { nodeEvent } from "../../../../history/testing/node-events.js";
import { runnerEvent } from "../../../../checker/testing/small-run.js";

/** A step makes its events at a time in nanoseconds. Steps follow each other at 100 ms. */
export type Step = (time: number, place: number) => readonly HistoryEvent[];
type Fields = Partial<{ key: JsonValue; node: string; input: JsonValue; isOk: boolean }>;
export const ms = 1e6;

export const operation =
  (name: string, { key = "k", node = "n1", input = null, isOk = true }: Fields = {}): Step =>
  (time, process) => [
    { type: "invoke", time, process, thread: 0, node, function: name, key, input },
    { type: isOk ? "ok" : "fail", time: time + ms, process, function: name, key, output: input },
  ];
export const put = operation("put", { input: 1 });
export const get = operation("get");

const stopping = ["kill", "power-cut", "crash-point", "damage-file"];
export const fault =
  (kind: string, targets = ["n1"], on: FaultEvidence = {}, off: FaultEvidence = {}, during: Step = () => []): Step =>
  (time, place) => {
    const stage = (
      name: "requested" | "confirmed-on" | "heal-requested" | "confirmed-off",
      atMs: number,
      evidence: FaultEvidence = {},
    ) =>
      ({
        type: "fault",
        time: time + atMs * ms,
        fault: place,
        stage: name,
        kind,
        spec: { kind },
        targets,
        evidence,
      }) as const;
    const nodes = (what: "exited" | "started", atMs: number) =>
      (stopping.includes(kind) ? targets : []).map((node) => nodeEvent(what, node, time + atMs * ms));
    return [
      stage("requested", 0),
      ...nodes("exited", 5),
      stage("confirmed-on", 10, on),
      ...during(time + 20 * ms, place),
      stage("heal-requested", 30),
      ...nodes("started", 40),
      stage("confirmed-off", 50, off),
    ];
  };
/** A node that stored the step before the cut has written less than 110 ms before its confirmation. */
export const cut =
  (
    ago: Record<string, number | null> = { n1: 109 },
    targets = Object.keys(ago),
    {
      readBack = ago,
      spec = {},
      during,
      disk,
    }: { readBack?: typeof ago; spec?: object; during?: Step; disk?: Partial<PowerCutRecord> } = {},
  ): Step =>
  (time, place) => [
    ...fault(
      "power-cut",
      targets,
      {},
      {},
      during,
    )(time, place).map((event) =>
      event.type === "fault" ? { ...event, spec: { kind: "power-cut", ...spec } } : event,
    ),
    ...Object.entries(ago).flatMap(([node, writtenMs]) => {
      const later = (agoMs: number | null = null) => (agoMs === null ? null : agoMs + 50);
      const cuts = [
        {
          cut_ms_ago: 50,
          written_ms_ago: later(writtenMs),
          read_back_ms_ago: later(readBack[node]),
          torn_read_back_ms_ago: null,
          had_new_names: false,
          ...disk,
        },
      ];
      return recorded("power-cuts", { node, cuts })(time + 60 * ms, place);
    }),
  ];
export const recorded =
  <What extends keyof RunnerDetails>(what: What, detail: RunnerDetails[What]): Step =>
  (time) => [runnerEvent(time, what, detail) as HistoryEvent];

export type Change = Partial<Omit<ListInput, "system">> & {
  system?: Partial<ListInput["system"]>;
  nodes?: readonly string[];
};
export function judged(steps: readonly Step[], { system, nodes = ["n1"], ...more }: Change = {}) {
  const history = History.of(steps.flatMap((step, place) => step((place + 1) * 100 * ms, place)));
  const { tested, notTested, unknown } = testedIn({
    history,
    system: { groupOfKey: () => 0, ...system },
    workload: builtInWorkloads.register,
    groups: [{ group: 0, members: nodes.map(nodeName) }],
    faults: effectiveFaults(history.others),
    samples: [],
    isVirtual: false,
    ...more,
  });
  const entry = (id: string) => notTested.find((one) => one.id === id);
  return { tested, notTested, entry, ids: tested.map(({ id }) => id), why: unknown[0]?.message ?? null };
}
