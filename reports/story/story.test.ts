// The stories of small made-up runs: what they tell, and what they must leave out.
import { expect, test } from "vitest";
import type { Verdict, Violation } from "../../checker/index.js";
import { judged, second } from "../../checker/testing/judged.js";
import { runnerEvent, smallGet as get, smallPut as put, smallRun } from "../../checker/testing/small-run.js";
import type { FaultEvent, HistoryEvent, NodeEvent } from "../../history/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import { decodeReport } from "../decode-report.js";
import type { NodeLog } from "../logs/table.js";
import type { ReportStatusSample } from "../nodes.js";
import { sampleRun } from "../testing/sample-run.js";
import { describeTrials } from "../viewer/src/facts.js";
import { storyDrawingOf } from "../viewer/src/story-drawing.js";
import { describeFurtherViolations } from "../verdict-labels.js";
import { sentencesOf } from "./story.js";
import "../../extensions/applications/extension.js";

const { plan } = sampleRun({ outcome: "valid", loadSeconds: 30, ratePerSecond: 1 });
const members = ["n1", "n2", "n3"];

type Other = Exclude<HistoryEvent, { readonly type: "header" }>;

/** The four events of a fault that lasts from one second of the run to another. */
function fault(number: number, spec: FaultEvent["spec"], targets: string[], from: number, to: number) {
  const stages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"] as const;
  return stages.map((stage, index): FaultEvent => {
    const time = (index < 2 ? from : to) * second;
    return { type: "fault", time, fault: number, kind: spec.kind, stage, targets, spec, evidence: {} };
  });
}

const pause = (number: number, from: number, to: number) => fault(number, { kind: "pause" }, ["n1"], from, to);

const election = (time: number, group = 0): NodeEvent => ({
  type: "node",
  time: time * second,
  node: "n3",
  what: "leader-change",
  expected: true,
  detail: { group, from: "n1", to: "n3" },
});

/** A node says who leads each group. */
function sample(time: number, node: string, ...leaders: string[]): ReportStatusSample {
  const groups = leaders.map((leader, group) => ({ group, leader, members }));
  return { time_ns: time * second, node, status: { groups } } as unknown as ReportStatusSample;
}

interface Scene {
  readonly others?: readonly Other[];
  readonly status?: readonly ReportStatusSample[];
  readonly logs?: readonly NodeLog[];
  readonly violation?: Partial<Violation>;
}

/** The story of a run in which n1 returns an old value from 50 s to 51 s. It has last answered rightly at 41 s. */
function storyOfStaleRead({ others = [], status = [], logs = [], violation }: Scene) {
  const events = smallRun([put("k", 1, 40), put("k", 2, 47, { node: "n3" }), get("k", 1, 50)], others, second);
  const plain = judged(events);
  const verdict: Verdict = { ...plain, violations: plain.violations.map((found) => ({ ...found, ...violation })) };

  const { run, story } = decodeReport({
    plan,
    environment: null,
    events,
    verdict,
    faultKinds: builtInKinds(),
    rerun: "",
    status,
    logs,
  });
  if (story === null) throw new Error("the run has no violation");
  const picture = JSON.stringify(storyDrawingOf(run, story)?.shapes(600) ?? null);
  return { ...story, text: sentencesOf(story).join(" "), picture };
}

test("the story tells the wrong answer, the roles, the fault and the election, in that order", () => {
  const status = [...members.map((node) => sample(1, node, "n1")), sample(46, "n3", "n3")];

  const { text } = storyOfStaleRead({ others: [...pause(0, 45, 48), election(46)], status });

  expect(text).toBe(
    [
      "n1, the replaced leader, returned an old value of k at 51.000 s.",
      "A write through n3 had replaced that value 2.00 s before the read began.",
      "The last status of n1 still said that it was the leader.",
      "At first, n1 was the leader, and n2 and n3 followed it.",
      "At 45.000 s, Minos paused n1 for 3.00 s.",
      "n3 was first seen leading at 46.000 s.",
    ].join(" "),
  );
});

test("a leader that had already stepped down is not said to believe that it leads", () => {
  const status = [...members.map((node) => sample(1, node, "n1")), sample(49, "n1", "n3")];

  expect(storyOfStaleRead({ others: [...pause(0, 45, 48), election(46)], status }).text).not.toContain("still said");
});

test("an election in another group than that of the key is no part of the story", () => {
  const status = members.map((node) => sample(1, node, "n1", "n2"));

  const { text } = storyOfStaleRead({
    others: [...pause(0, 45, 48), election(46, 0)],
    status,
    violation: { group: 1 },
  });

  expect(text).toContain("At first, n2 was the leader of group 1");
  expect(text).not.toMatch(/seen leading|replaced leader/);
});

test("only the faults since the last right answer are told", () => {
  const { faults } = storyOfStaleRead({
    others: [...pause(0, 30, 31), ...pause(1, 42, 43), ...pause(2, 45, 46), ...pause(3, 55, 56)],
  });

  expect(faults).toEqual([1, 2]);
});

test("if no fault came since the last right answer, the one before it is told", () => {
  expect(storyOfStaleRead({ others: [...pause(0, 20, 21), ...pause(1, 30, 31)] }).faults).toEqual([1]);
});

test.each([
  ["held back the messages from n1 to n2 and n3 for 1.00 s", { kind: "partition", mode: "stall" }, ["n1>n3", "n1>n2"]],
  [
    "blocked the messages that n1 exchanged with n2 and n3",
    { kind: "partition" },
    ["n1>n2", "n2>n1", "n1>n3", "n3>n1"],
  ],
  ["cut the power of n2.", { kind: "crash-point", how: "EIO", power_cut: true }, ["n2"]],
  ["slowed file calls of n2 by 20 ms for 1.00 s", { kind: "slow-call", latency_ms: 20 }, ["n2"]],
  [
    "blocked the messages that n1 and n2 exchanged with n3 and n4",
    { kind: "partition" },
    ["n1>n3", "n1>n4", "n2>n3", "n2>n4", "n3>n1", "n3>n2", "n4>n1", "n4>n2"],
  ],
  ['injected "own-fault" at n2 for 1.00 s', { kind: "own-fault" }, ["n2"]],
  ['injected "own-reload" at n2 for 1.00 s.', { kind: "own-reload", of: "services", amid: "backup" }, ["n2"]],
  ["added n2 to its group (with a kill during the change).", { kind: "member-add", amid: "kill" }, ["n2"]],
  ["paused the leading candidate for 1.00 s.", { kind: "client-pause", candidate: "leader" }, ["n2"]],
])("Minos %s", (phrase, spec, targets) => {
  expect(storyOfStaleRead({ others: fault(0, spec, targets, 45, 46) }).text).toContain(`Minos ${phrase}`);
});

test("a leader that is elected again is not called replaced", () => {
  const status = members.map((node) => sample(1, node, "n1"));
  const again = { ...election(46), node: "n1", detail: { group: 0, from: "n1", to: "n1" } } as NodeEvent;

  expect(storyOfStaleRead({ others: [...pause(0, 45, 48), again], status }).text).not.toMatch(
    /seen leading|replaced leader/,
  );
});

test("faults of one series that follow each other each have their own time", () => {
  const spec = { kind: "pause", series: "rolling" };
  const others = [...fault(0, spec, ["n1"], 42, 44), ...fault(1, spec, ["n2"], 45, 48)];

  expect(storyOfStaleRead({ others }).circumstances).toEqual([
    "At 42.000 s, Minos paused n1 for 2.00 s and at 45.000 s paused n2 for 3.00 s.",
  ]);
});

test("the peers that a power cut only kills are not said to have lost power", () => {
  const spec = { kind: "power-cut", behind_ms: 500 };
  const evidence = { nodes: { n1: { files: [] }, n2: {}, n3: {} } };
  const others = fault(0, spec, members, 45, 46).map((event) => ({ ...event, evidence }));

  expect(storyOfStaleRead({ others }).text).toContain("cut the power of n1 (and killed n2 and n3 around that time)");
});

test("a fault between services is told with its links, and with the commands that it has hit", () => {
  const brokenRequests = [
    { link: "n2>n1", how: "answer-lost", kind: "COMMIT after INSERT into outbox", count: 2 },
    { link: "n3>n1", how: "answer-lost", kind: "login", count: 1 },
  ];
  const spec = { kind: "lost-answers", of: "services" };
  const events = fault(0, spec, ["n1"], 45, 46);
  const others = events.map((event) => ({ ...event, evidence: { broken_requests: brokenRequests } }));

  expect(storyOfStaleRead({ others }).text).toContain(
    "dropped 3 answers on the connections from n2 and n3 to n1 for 1.00 s (at COMMIT, among others)",
  );
});

test("a lost effect is told with the first faults after its submit, and ends when it was due", () => {
  const churn = { kind: "pause", series: "churn" };
  const others = [30, 41, 42, 43, 44, 45, 49].flatMap((from, number) => fault(number, churn, ["n1"], from, from + 0.5));
  const window = { fromNs: 40 * second, likelyNs: 40 * second, toNs: 46 * second };
  const violation = { class: "lost effect", operations: [0], window } as const;

  const { faults, fromNs, toNs, text } = storyOfStaleRead({ others, violation });

  expect({ faults, fromNs, toNs }).toEqual({ faults: [1, 2, 3], fromNs: 40 * second, toNs: 46 * second });
  expect(text).toContain("It injected 2 more faults before the violation.");
});

test("of several long series only one is told", () => {
  const links = ["n1>n2", "n2>n1", "n1>n3", "n3>n1"];
  const others = Array.from({ length: 12 }, (_, number) => {
    const from = 42 + number / 2;
    return fault(number, { kind: "partition", series: `churn ${Math.floor(number / 6)}` }, links, from, from + 0.25);
  });

  const { text } = storyOfStaleRead({ others: others.flat() });

  expect(text).toMatch(/^n1 returned an old value.*It injected 6 more faults before the violation\.$/);
});

test("a power cut is dated by the exit of its node, and not by its later confirmation", () => {
  const cut = fault(0, { kind: "power-cut" }, ["n1"], 45, 48).map((event) =>
    event.stage === "confirmed-on" ? { ...event, time: 47 * second } : event,
  );
  const detail = { code: null, signal: "SIGKILL", log_tail: [] };
  const exit: NodeEvent = { type: "node", time: 46 * second, node: "n1", what: "exited", expected: true, detail };

  expect(storyOfStaleRead({ others: [...cut, exit] }).text).toContain("Between 45.000 s and 46.000 s, Minos cut");
});

test("a new leader is dated by its own first claim, and a long time without a leader is told as uncertain", () => {
  const silence = { time_ns: 45 * second, node: "n1", status: null } as ReportStatusSample;
  const status = [...members.map((node) => sample(1, node, "n1")), silence, sample(48, "n3", "n3")];

  expect(storyOfStaleRead({ others: [...pause(0, 45, 48), election(49)], status }).text).toContain(
    "n3 was first seen leading at 48.000 s. The status polls showed no leader for 3.00 s before that, but they can miss a short term.",
  );
});

test("the picture calls a node a follower only if it names a leader", () => {
  const following = members.map((node) => sample(1, node, "n1"));
  const leaderless = following.map((each) => ({ ...each, status: { groups: [{ group: 0, members }] } }));

  expect(storyOfStaleRead({ status: following }).picture).toContain("follower");
  expect(storyOfStaleRead({ status: leaderless as unknown as ReportStatusSample[] }).picture).not.toContain("follower");
});

test("a background is told if there was no other fault", () => {
  const others = fault(0, { kind: "pause", background: true }, ["n2"], 30, 31);

  expect(storyOfStaleRead({ others }).circumstances).toEqual(["At 30.000 s, Minos paused n2 for 1.00 s."]);
});

test("the page names the trial that fits the time, and says if others fit too, while the story names none", () => {
  const pauses = { trial: 1, family: "pause" };
  const trial = { trial: 2, family: "restarts" };
  const window = { fromNs: 41 * second, likelyNs: 41 * second, toNs: 51 * second, trials: [pauses, trial] };
  const best = "By its time, the violation belongs to trial 2, whose faults are of the family restarts.";

  expect(describeTrials({ trial })).toEqual([best]);
  expect(describeTrials({ trial, window })).toEqual([`${best} However, the trials 1 and 2 both fit.`]);
  expect(storyOfStaleRead({ violation: { trial } }).remarks.join()).not.toContain("trial");
});

test("a run without faults says so", () => {
  expect(storyOfStaleRead({}).circumstances).toEqual(["Minos had injected no fault."]);
});

test("an overloaded machine is told only if that was at the time of the violation, and can explain it", () => {
  const starvedAt = (time: number) =>
    runnerEvent(time * second, "node-starved", { node: "n2", waited_ms: 900, ran_ms: 9 });

  const status = members.map((node) => sample(1, node, "n1"));
  const remarksWith = (...others: Other[]) =>
    storyOfStaleRead({ others: [...pause(0, 45, 48), ...others], status }).remarks;

  expect(remarksWith(starvedAt(46), election(47))).toEqual([
    "The machine was overloaded at that time: n2 had to wait for a processor.",
  ]);
  expect(remarksWith(starvedAt(20), election(47))).toEqual([]);
  expect(remarksWith(starvedAt(46))).toEqual([]);
});

test("a write that has just failed is told with its error, unless a fault explains the failure", () => {
  const write = { process: 9, thread: 9, node: "n2", function: "put", key: "k", input: 3 };
  const failed = [
    { ...write, type: "invoke", time: 49.2 * second, phase: "load" },
    { ...write, type: "fail", time: 49.5 * second, error: "Deadlock found" },
  ] as unknown as Other[];

  expect(storyOfStaleRead({ others: failed }).remarks).toEqual([
    'One request on k (put) had just failed with "Deadlock found".',
  ]);
  expect(storyOfStaleRead({ others: [...failed, ...pause(0, 49, 50)] }).remarks).toEqual([]);
});

test("the story keeps the hints of a violation, although it replaces its message", () => {
  const hint = "Possible cause: a broken connection.";

  expect(storyOfStaleRead({ violation: { hints: [hint] } }).outcome).toContain(hint);
});

test("the story says what the logs call the key", () => {
  const logs = [{ node: "n1", lines: ["slow read of minos-9b36-kk", 'slow read of "minos-9b36-k"'], timesNs: [0, 0] }];

  expect(storyOfStaleRead({ logs }).remarks).toEqual(["The logs call that key minos-9b36-k."]);
});

/** Four faults, of which the last comes just before the violation, and a log with these lines at these seconds. */
function leadsOf(lines: readonly (readonly [time: number, text: string])[], leftOut?: NodeLog["leftOut"]) {
  const others = [10, 20, 30, 45].flatMap((from, number) => pause(number, from, from + 1));
  const log = { node: "n1", lines: lines.map(([, text]) => text), timesNs: lines.map(([time]) => time * second) };
  return storyOfStaleRead({ others, logs: [{ ...log, ...(leftOut && { leftOut }) }] }).leads;
}

test("a line that follows every fault is no lead, and the rarest line comes first", () => {
  const usual = [10, 20, 30, 45].map((time) => [time, `WARN election ${time}`] as const);

  const leads = leadsOf([...usual, [21, "WARN seldom"], [46, "WARN seldom"], [47, "INFO new 1"], [48, "INFO new 2"]]);

  expect(leads.map(({ text, evidence }) => `${text}: ${evidence}`)).toEqual([
    "INFO new 1: n1 logged this 2 times, first at 47.000 s. It had never come before in this run.",
    "WARN seldom: n1 logged this at 46.000 s. It had also come after 1 of the 3 earlier faults.",
  ]);
});

test("without earlier faults, a line that the rest of the run seldom has comes first", () => {
  const lines = ["INFO dropped a batch", "WARN no connection", "WARN no connection"];
  const logs = [{ node: "n1", lines, timesNs: [46, 47, 60].map((time) => time * second) }];

  const { leads } = storyOfStaleRead({ others: pause(0, 45, 48), logs });

  expect(leads.map(({ text }) => text)).toEqual(["INFO dropped a batch", "WARN no connection"]);
});

test("a kind whose earlier lines the report has left out is no lead", () => {
  expect(leadsOf([[47, "busy 1"]], { lines: 9, kinds: ["busy #"], unreadBytes: 0 })).toEqual([]);
});

test("a log of which a part was not read gives no leads", () => {
  expect(leadsOf([[47, "a heartbeat"]], { lines: 0, kinds: [], unreadBytes: 1e9 })).toEqual([]);
});

test("a known bug of a later violation is named together with the violation that it does not explain", () => {
  const known = { title: "an empty file", link: "", isAccepted: false };
  const violations = [{ class: "stale read" }, { class: "crash", known }] as Violation[];

  expect(describeFurtherViolations({ violations })).toEqual([
    "The run has one more violation: crash.",
    "A known bug explains a further crash, but not this stale read: an empty file.",
  ]);
});

test("of faults in two groups at once, the story tells only the one in the group of the violation", () => {
  const ofOtherGroup = { groups: [{ group: 1, leader: "n4", members: ["n4"] }] };
  const statusOfN4 = { time_ns: second, node: "n4", status: ofOtherGroup } as unknown as ReportStatusSample;
  const status = [...members.map((node) => sample(1, node, "n1")), statusOfN4];
  const others = [...fault(0, { kind: "kill" }, ["n4"], 44, 48), ...pause(1, 45, 48)];

  const { text } = storyOfStaleRead({ others, status, violation: { group: 0 } });

  expect(text).toContain("paused n1");
  expect(text).not.toContain("n4");
});

test("the leads quote an operator and the events of Kubernetes, however much the nodes have logged", () => {
  const logOf = (node: string, lines: readonly string[]): NodeLog => {
    return { node, lines, timesNs: lines.map(() => 46 * second), isService: !members.includes(node) };
  };
  const errorsOf = (subject: string) => ["a", "b", "c", "d", "e"].map((word) => `ERROR ${subject} ${word}`);
  const logs = [
    logOf("n1", errorsOf("disk")),
    logOf("operator.main", [...errorsOf("probe"), '{"level":"info","msg":"promoting","from":"n1","to":"n3"}']),
    logOf("kubernetes-events", ["Normal Pulled pod/n1: done", "Warning NodeNotReady pod/n1: Node is not ready"]),
  ];

  const { leads } = storyOfStaleRead({ others: pause(0, 45, 48), logs });

  expect(leads.slice(3, 6).map(({ text }) => text)).toEqual([
    "ERROR disk d",
    "promoting from=n1 to=n3",
    "Warning NodeNotReady pod/n1: Node is not ready",
  ]);
});

test("a new message is a lead although a supervisor wraps it like all others", () => {
  const wrapped = (message: string): string => JSON.stringify({ msg: "output", entry: { message } });
  const usual = [10, 20, 30, 45].map((time) => [time, wrapped("checkpoint")] as const);

  expect(leadsOf([...usual, [46, wrapped("promoted")]])[0]?.text).toMatch(/^output: promoted/);
});

test("a restart by a controller is told, and an exit that Minos has asked for is not", () => {
  const exit = { type: "node", time: 46 * second, what: "exited", expected: true } as const;
  const detail = { code: 0, signal: null, log_tail: [] };
  const others: Other[] = [
    ...pause(0, 45, 48),
    { ...exit, node: "n3", detail },
    { ...exit, node: "n2", detail: { ...detail, by_controller: true } },
    { ...exit, node: "n2", time: 48 * second, what: "started", detail: { pid: 1, incarnation: "b" } },
  ];

  expect(storyOfStaleRead({ others }).circumstances.at(-1)).toBe(
    "A controller, and not Minos, stopped n2 at 46.000 s (it started again 2.00 s later).",
  );
});
