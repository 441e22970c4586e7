// The Markdown for an issue, and the facts that it shares with the first screen, on small made-up runs.
import { afterEach, expect, test } from "vitest";
import type { Checker, Violation } from "../checker/index.js";
import { systemViolation } from "../checker/index.js";
import { judged, second } from "../checker/testing/judged.js";
import { smallGet as get, smallPut as put, smallRun, type SmallOperation } from "../checker/testing/small-run.js";
import { withhold, type FaultEvent } from "../history/index.js";
import { builtInKinds } from "../nemesis/index.js";
import { fillViewer } from "./build.js";
import { issueParagraphs } from "./issue.js";
import { confirmationFileName } from "./story/confirmation.js";
import { payloadOf } from "./testing/payload-of.js";
import { sampleRun } from "./testing/sample-run.js";
import { forgetSecrets } from "../history/testing/forget-secrets.js";

afterEach(forgetSecrets);

const { plan } = sampleRun({ outcome: "valid", loadSeconds: 30, ratePerSecond: 1 });
const description = "Kills the target with `SIGKILL`. It waits for `down_ms`. See [more](faults.md).";
const kinds = new Map([["kill", { ...builtInKinds().get("kill"), description }]]);
const words = { title: "kill", begins: "kill n1", ends: "Started again: n1" };
const kill = (fault: number, from: number, to: number): readonly FaultEvent[] =>
  (["requested", "confirmed-on", "heal-requested", "confirmed-off"] as const).map((stage, at) => {
    const time = (at < 2 ? from : to) * second;
    return {
      type: "fault",
      time,
      fault,
      kind: "kill",
      stage,
      targets: ["n1"],
      spec: { kind: "kill" },
      evidence: {},
      words,
    };
  });

function textOf(operations: readonly SmallOperation[], faults: readonly FaultEvent[], own?: Violation, more = {}) {
  const events = smallRun(operations, faults, second);
  const verdict = { ...judged(events), ...(own && { violations: [own] }) };
  const input = {
    plan: { ...plan, nodes: 3 },
    environment: null,
    events,
    verdict,
    faultKinds: kinds,
    rerun: "",
    ...more,
  };
  return issueParagraphs(input).join("\n");
}

test("it names the promise, the last fault, the images, and the unacknowledged write that explains the violation", () => {
  const operations = [put("k", 1, 0), put("k", 2, 2, { outcome: "info" }), get("k", 2, 4), get("k", 1, 8)];
  const environment = { minos: "0.1.0", cluster: { node_image: "g1: garage:2.2.0, g2: garage:2.2.0" } };
  const text = textOf(operations, [...kill(0, 6, 7.88), ...kill(1, 20, 21)], undefined, { environment });
  for (const line of [
    "The promise that was tested: linearizable. Each operation appears to take effect at one moment",
    "At 6.000 s, Minos took n1 down with SIGKILL for 1.88 s.",
    "- images: garage:2.2.0\n",
    "- Fault 0, at 6.000 s: kill n1. At 7.880 s: Started again: n1.\n",
    "- kill: Kills the target with SIGKILL.\n",
    '| 2 | 2.0000 s | 3.0000 s | process 1 on n1 | "k" | put 2 | indeterminate |',
    '| 4 | 8.0000 s | 9.0000 s | process 3 on n1 | "k" | get | 1 (wrong) |',
  ])
    expect(text).toContain(line);
});

test("the promise of any other checker is told in the words of its question", () => {
  const events = smallRun([put("k", 1, 0)], [], second);
  const checker: Checker = {
    name: "quota",
    question: "whether no account exceeds its quota",
    check: () => ({ valid: false, violations: [{ class: "over quota", message: "k is too large.", operations: [0] }] }),
  };

  const text = textOf([put("k", 1, 0)], [], undefined, { verdict: judged(events, { checker }) });

  expect(text).toContain("Minos has tested whether no account exceeds its quota.");
});

test("for an unavailable system it says for how long nothing succeeded, and shows only a few requests", () => {
  const failed = Array.from({ length: 20 }, (_, at) => get("k", null, 6 + 5 * at, { outcome: "fail" }));
  const found = systemViolation("unavailable", "availability", "group", 20 * second, "It served nothing.");
  const text = textOf([get("k", null, 1), ...failed], kill(0, 3, 5), {
    ...found,
    operations: failed.map((_, at) => at + 1),
  });
  expect(text).toContain("No get succeeded for 100 s, from 2.000 s until the end of the run.");
  expect(text.match(/\| failed \|/g)).toHaveLength(5);
});

test("of many faults it lists those closest to a crash, and a log cannot become markup or show a password", () => {
  const faults = Array.from({ length: 30 }, (_, at) => kill(at, at, at + 0.5)).flat();
  const crash = systemViolation("crash", "crash", "exited", 25.7 * second, "It says <b>@all</b> | `no`.");
  const logs = [{ node: "n1", lines: ["```", "dial db://app:spruce20@db"], timesNs: [25.1 * second, 25.2 * second] }];
  const text = textOf([put("k", 1, 0)], faults, crash, { logs });
  expect(text).toContain("no node ends or panics by itself");
  expect(text).toContain("It says \\<b>\\@all\\</b> \\| \\`no\\`.");
  expect(text).toContain("Faults until the violation: 26. These came closest to it.");
  expect(text.match(/(?<=^- Fault )\d+/gm)?.join()).toBe("14,15,16,17,18,19,20,21,22,23,24,25");
  expect(text).toContain("\n    25.100 s n1 ```\n    25.200 s n1 dial db://app:***@db\n");
  expect(text).not.toContain("## Operations");
});

test("the log begins before the first operation, and has no secret", () => {
  const times = [0, 3, 8, 20];
  const lines = times.map((time) => `db://app:spruce20@db, line ${"abcd"[times.indexOf(time)]}`);
  const logs = [{ node: "n1", lines, timesNs: times.map((time) => time * second) }];

  const text = textOf([put("k", 1, 0), put("k", 2, 2), get("k", 1, 8)], [], undefined, { logs });

  expect(text.slice(text.indexOf("## Logs")).match(/(?<=, line )\w/g)).toEqual(["a", "b", "c"]);
  expect(text).not.toContain("spruce20");
});

test("a log that is too long loses its common lines, and keeps a rare one", () => {
  const wordOf = (number: number): string =>
    number.toString(26).replaceAll(/\d/g, (digit) => "qrstuvwxyz"[Number(digit)] ?? "");
  const common = Array.from({ length: 2_000 }, (_, index) => `INFO ${wordOf(index % 500)} ${"is busy ".repeat(20)}`);
  const lines = ["INFO digest mismatch", ...common];
  const logs = [{ node: "n1", lines, timesNs: lines.map(() => 7 * second) }];

  const text = textOf([put("k", 1, 0), put("k", 2, 2), get("k", 1, 8)], [], undefined, { logs });

  expect(text).toMatch(/It leaves out \d+ lines of the most common kinds[^]*n1 INFO digest mismatch/);
  expect(text.length).toBeLessThan(40_000);
});

test("writes that their clients have abandoned are told and listed, although the proof does not need them", () => {
  const abandoned = [2, 3, 4].map((value) => put("k", value, value, { outcome: "info" }));

  const text = textOf([put("k", 1, 0), ...abandoned, get("k", null, 8)], []);

  expect(text).toContain("3 requests on k (put) got no definite answer meanwhile");
  expect(text.match(/\| put \d \| indeterminate \|/g)).toHaveLength(3);
});

test("the opening names the system with the version that the run has recorded", () => {
  const more = { plan: { ...plan, system: "etcd" }, environment: { system: { version: "3.5.16" } } };

  const text = textOf([put("k", 1, 0), put("k", 2, 2), get("k", 1, 8)], [], undefined, more);

  expect(text).toContain("It has tested etcd 3.5.16.");
});

test.each([
  [[7, 101, 7], "[… 20 others, 7, … 1 other, 7 (again)]"],
  [[101], "[… 21 others] without 7"],
])("a long list that ends in %j is shortened to what the violation is about", (end, shown) => {
  const ids = [...Array.from({ length: 20 }, (_, index) => 200 + index), ...end];
  const found = { ...systemViolation("duplicate effect", "effects", "client", 3 * second, ""), operations: [0, 1] };

  expect(textOf([put("k", 7, 0), get("k", ids, 2)], [], found)).toContain(`| ${shown} |`);
});

test("a withheld value leaves the logs and errors of the Markdown and the page, and stays in the history's values", () => {
  withhold({ name: "UNLOCK", value: "73519824" });
  const events = smallRun(
    [put("k", 1, 0), put("k", 73519824, 2), get("k", 1, 8), get("k", null, 9, { outcome: "fail" })],
    [],
    second,
  );
  const withError = events.map((event) => (event.type === "fail" ? { ...event, error: "code 73519824" } : event));
  const logs = [{ node: "n1", lines: ["unlocked with 73519824"], timesNs: [0] }];
  const input = {
    plan,
    environment: null,
    events: withError,
    verdict: judged(events),
    faultKinds: kinds,
    rerun: "",
    logs,
  };

  const text = issueParagraphs(input).join("\n");
  const { payload, logs: table } = payloadOf(fillViewer("<title></title></body>", input));

  expect(text).toMatch(/\| put 73519824 \|[^]*unlocked with \*\*\*/);
  expect(table.texts).toEqual(["unlocked with ***"]);
  expect(payload.operations.errorTemplates).toEqual(['"code ***"']);
});

test("only the issue of a confirmed failure has steps to reproduce it, with their rate", () => {
  const operations = [put("k", 1, 0), put("k", 2, 2), get("k", 1, 8)];
  const confirmation = { steps: ["Killed: n1.", "Paused: n2."], rate: "4 of 5 trials", log_lines: ["dropped a tail"] };
  const readLines = (name: string) => (name === confirmationFileName ? [confirmation] : []);

  expect(textOf(operations, kill(0, 6, 7))).not.toContain("Steps to reproduce");
  expect(textOf(operations, kill(0, 6, 7), undefined, { readLines })).toContain(
    [
      "## Steps to reproduce",
      "1. Killed: n1.",
      "2. Paused: n2.",
      "With these steps, the failure came in 4 of 5 trials.",
      '- Each failure also logged this, perhaps only because of the fault: "dropped a tail"',
    ].join("\n"),
  );
});
