// Tests escaping, atomic writing, and reports of broken histories. The viewer is a stub here;
// report.browser.test.ts opens the real one.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { HistoryEvent } from "../history/index.js";
import { fillViewer } from "./build.js";
import { decodeOperations } from "./encoding/decode-operations.js";
import { payloadOf } from "./testing/payload-of.js";
import { sampleRun } from "./testing/sample-run.js";

const shell = "<html><head><title>stub</title></head><body><script>const a = '</body>'.length;</script></body></html>";
const hostile = "</script><img src=x onerror=\"alert('broken')\"><!-- $& $1 ${x}";

let directory: string | null = null;
afterEach(() => {
  if (directory !== null) rmSync(directory, { recursive: true });
  directory = null;
});

/** The hostile text in every place that a run's texts can come from. */
function hostileRun(): ReturnType<typeof sampleRun> {
  const run = sampleRun({ outcome: "stale read", loadSeconds: 12, hostileValue: hostile });
  const [violation] = run.verdict.violations;
  if (violation === undefined) throw new Error("the sample has no violation");
  return {
    ...run,
    plan: { ...run.plan, name: hostile },
    rerun: hostile,
    environment: { [hostile]: hostile },
    logs: [{ node: hostile, lines: [hostile] }],
    events: run.events.map((event): HistoryEvent => {
      if (event.type === "fail") return { ...event, error: hostile };
      if (event.type === "fault") return { ...event, evidence: { extra: { [hostile]: hostile } } };
      return event.type === "invoke" || event.type === "ok" || event.type === "info"
        ? { ...event, key: hostile }
        : event;
    }),
    verdict: {
      ...run.verdict,
      summary: hostile,
      violations: [{ ...violation, message: hostile, key: hostile }],
      limitations: [hostile],
      warnings: [hostile],
    },
  };
}

test("no text of a run is markup in the report: only escaped text and letters", () => {
  const html = fillViewer(shell, hostileRun());
  expect(html).not.toContain("<img");
  expect(html).not.toContain('onerror="');
  expect(html.match(/<\/script>/g)).toHaveLength(4);
  expect(html.match(/<!--/g)).toBeNull();
  expect(html).toContain(
    "&lt;/script&gt;&lt;img src=x onerror=&quot;alert(&#39;broken&#39;)&quot;&gt;&lt;!-- $&amp; $1 ${x}",
  );
  const { payload } = payloadOf(html);
  expect(payload.rerun).toBe(hostile);
  expect(payload.verdict.violations[0]?.message).toBe(hostile);
});

test("the data comes before the end of the body, and the viewer's text is unchanged", () => {
  const html = fillViewer(shell, sampleRun({ outcome: "valid", loadSeconds: 12 }));
  expect(html).toContain("<script>const a = '</body>'.length;</script>");
  expect(html.endsWith("</script>\n</body></html>")).toBe(true);
  expect(html).toContain("<title>valid · register-default · Minos</title>");
});

test("a title says the class of the violation", () => {
  const html = fillViewer(shell, sampleRun({ outcome: "stale read", loadSeconds: 12 }));
  expect(html).toContain("<title>violation: stale read · register-default · Minos</title>");
});

test("a violation's operations keep their exact times beside the rounded columns", () => {
  const run = sampleRun({ outcome: "stale read", loadSeconds: 12 });
  const { payload, sections } = payloadOf(fillViewer(shell, run));
  const operations = decodeOperations(sections, payload.operations);
  expect(payload.exact.map(({ operation }) => operation)).toEqual(run.verdict.violations[0]?.operations);
  for (const { operation, callNs } of payload.exact) {
    expect(run.events.some((event) => event.type === "invoke" && event.time === callNs)).toBe(true);
    expect(operations.callNs[operation]).toBe(Math.floor(callNs / 1000) * 1000);
  }
});

test("empty, truncated and malformed histories each get a report", () => {
  const run = sampleRun({ outcome: "unknown", loadSeconds: 12 });
  const withEvents = (events: readonly HistoryEvent[]) => payloadOf(fillViewer(shell, { ...run, events })).payload;
  expect(withEvents([]).operations.count).toBe(0);
  const cutOff = run.events.slice(0, 500);
  expect(withEvents(cutOff).operations.count).toBe(cutOff.filter((event) => event.type === "invoke").length);
  const malformed = run.events
    .slice(0, 40)
    .map((event) => (event.type === "invoke" ? { ...event, time: Number.NaN, process: -1.5, thread: -3 } : event));
  expect(withEvents(malformed).operations.count).toBe(malformed.filter((event) => event.type === "invoke").length);
});

test("a file appears whole: no partial file stays behind", async () => {
  directory = mkdtempSync(join(tmpdir(), "minos-report-"));
  const { writeFileAtomically } = await import("./build.js");
  writeFileAtomically(join(directory, "deep", "report.html"), "text");
  expect(readFileSync(join(directory, "deep", "report.html"), "utf8")).toBe("text");
  expect(readdirSync(join(directory, "deep"))).toEqual(["report.html"]);
});
