// The ways of ids in small made-up runs: which steps belong to them, where they part, and what their stories say.
import { describe, expect, test } from "vitest";
import { decodeReport, issueParagraphs, notesOf, sentencesOf, type ReportInput } from "../../../reports/index.js";
import { call, failedId, healthyId, laterId, listing, request } from "../testing/sample-application.js";
import { sampleApplication, take, work } from "../testing/sample-application.js";
import { rowsOf, type Way } from "./way.js";
import { waysOf } from "./figure.js";
import { lossesLocated } from "../effects/events.js";
import { requestBroken } from "../requests/events.js";
import { webhookDelivered, webhookDue } from "../webhooks/events.js";

const textsOf = (way: Way | null): readonly string[] => (way === null ? [] : rowsOf(way).map(({ text }) => text));

function told(input: ReportInput) {
  const { story } = decodeReport(input);
  const ways = story && waysOf(story);
  if (story === null || ways === null) throw new Error("the run has no way");
  return { ...ways, sentences: sentencesOf(story), apart: notesOf(story), rows: textsOf(ways.failed) };
}

const refused = { trouble: "refuse", result: "refused" } as const;
const lostCommit = take(2100, [failedId], { broken: "answer-lost" });
const parting = "Here the two ways part";

test("a commit that names no id is told with the statement that it commits, and the advice stands apart", () => {
  const { sentences, apart } = told(sampleApplication(lostCommit));

  expect(sentences).toEqual([
    "The id 1100000002 never had an effect.",
    "The id 1100000002 was submitted to api at 2.000 s, and accepted.",
    "At 2.102 s, after `UPDATE jobs SET taken`, worker sent `COMMIT`, whose answer Minos dropped.",
    "Minos saw no further request that named the id, whereas a healthy id went on with `POST /charges`.",
  ]);
  expect(apart.join()).toContain("--recovery-bound");
});

test("a last step that has failed without any fault is told with its error, which may be the client's own", () => {
  const event = `evt_${failedId}_1`;
  const due = { time: 2.2e9, ...webhookDue.of({ id: failedId, event, route: "POST /charges" }) };
  const attempts = [3e9, 39e9].map((time) => ({
    time,
    ...webhookDelivered.of({ event, node: "api", began_ns: time, error: "KeyError('amount')" }),
  }));

  expect(told(sampleApplication([due, ...attempts])).sentences.at(-1)).toContain("which failed (KeyError('amount'))");
});

test("a job whose connection has ended at its answer is told as the site, and not the broken reconnect after it", () => {
  const site = { site: "at BRPOP jobs", request: "BRPOP jobs", ids: [String(failedId)] };
  const steps = [
    request(2100, "BRPOP jobs", { ids: [failedId], connection: 5 }),
    request(2150, "login", { connection: 6, broken: "request-lost", answer: undefined }),
    { time: 41e9, ...lossesLocated.of({ sites: [site] }) },
  ];

  expect(told(sampleApplication(steps)).sentences[2]).toBe(
    "At 2.100 s, worker sent `BRPOP jobs`, whose answer it may never have read, because the connection ended just then.",
  );
});

test("the ways part at the broken request, and end before the worker looks for its next job", () => {
  const { rows, other } = told(sampleApplication([...lostCommit, ...take(2110, [])]));

  const shared = ["submit", "INSERT INTO jobs", "BEGIN", "UPDATE jobs SET taken", parting, "COMMIT"];
  expect(rows).toEqual(shared);
  expect(textsOf(other)).toEqual([...shared, "POST /charges", "UPDATE jobs SET done"]);
});

test("a broken acknowledgement on another connection is told, and drawn as inferred", () => {
  const firstTry = work(2100, failedId, { broken: "request-lost", connection: 7, answer: undefined });

  const { sentences, failed } = told(sampleApplication([...firstTry, ...work(5000, failedId)]));

  expect(sentences[0]).toBe("The outside service carried the id 1100000002 out twice, without an idempotency key.");
  expect(sentences.slice(2)).toEqual([
    "At 2.110 s, after `POST /charges`, worker sent `UPDATE jobs SET done`, which Minos dropped before it arrived.",
    "Then worker sent `UPDATE jobs SET taken` again and called `POST /charges` again.",
  ]);
  expect(failed.steps.find(({ interference }) => interference !== undefined)?.isInferred).toBe(true);
});

test("a second effect that comes seconds after the fault is told with its time", () => {
  const firstTry = work(2100, failedId, { broken: "request-lost", answer: undefined });

  const { sentences } = told(sampleApplication([...firstTry, ...work(8000, failedId)]));

  expect(sentences.at(-1)).toContain("called `POST /charges` again at 8.005 s");
});

test("a broken request in the transaction of another id stays out", () => {
  const ofOther = take(2110, [1_100_000_009], { broken: "answer-lost" });

  const { sentences } = told(sampleApplication([...take(2100, [failedId]), call(2105, failedId, refused), ...ofOther]));

  expect(sentences[2]).toBe(
    "At 2.105 s, after `UPDATE jobs SET taken` and `COMMIT`, worker called `POST /charges`, which Minos refused.",
  );
});

test("a job that comes again and finds no row is blamed on its first try, and not on a break of the second", () => {
  const claim = (atMs: number, summary: string) =>
    request(atMs, "UPDATE orders SET claimed", { ids: [failedId], answer: { time: (atMs + 1) * 1e6, summary } });
  const broken = (atMs: number, kind: string) => request(atMs, kind, { ids: [failedId], broken: "answer-lost" });
  const steps = [claim(2100, "1 row"), broken(2110, "GET template"), claim(5000, "0 rows"), broken(5010, "HDEL jobs")];

  const { failed } = told(sampleApplication(steps));

  expect(failed.steps.find(({ isDecisive }) => isDecisive === true)?.text).toBe("GET template");
});

test("a request that has waited stands at the time of its answer", () => {
  const answer = { time: 2003e6, summary: "1 item" };

  const { rows } = told(
    sampleApplication([request(1500, "BRPOP", { ids: [failedId], answer, broken: "answer-lost" })]),
  );

  expect(rows).toEqual(["submit", "INSERT INTO jobs", parting, "BRPOP"]);
});

test("a break on an encrypted link is shown if nothing else has touched the id", () => {
  const { rows, notes, sentences } = told(
    sampleApplication([request(2100, "encrypted request 3", { broken: "answer-lost" })]),
  );

  expect(rows.at(-1)).toBe("encrypted request 3");
  expect(sentences[3]).toContain("another break may be the cause");
  expect(notes.join()).toContain("may belong to other work");
});

test("fifty tries are folded into one row", () => {
  const timesMs = Array.from({ length: 50 }, (_, index) => 2100 + 100 * index);
  const tries = timesMs.flatMap((atMs) => [...take(atMs, [failedId]), call(atMs + 5, failedId, refused)]);

  const { rows } = told(sampleApplication(tries));

  expect(rows.slice(-2)).toEqual(["POST /charges", "worker repeated the last 4 steps 49 times, until 7.005 s"]);
});

test("a long way is abridged around its broken request", () => {
  const statements = Array.from({ length: 60 }, (_, index) =>
    request(2100 + index, `step ${index}`, { ids: [failedId], broken: index === 30 ? "answer-lost" : undefined }),
  );

  const { rows } = told(sampleApplication(statements));

  expect(rows.length).toBeLessThan(18);
  expect(rows).toEqual(expect.arrayContaining(["submit", "step 29", "step 30", "step 31"]));
});

test("a run without recorded requests shows the calls and the lines that name the id, and says what it lacks", () => {
  const lines = [`gave up on job_${failedId}`, `checksum ${failedId}7`];
  const logs = [{ node: "worker", lines, timesNs: [3e9, 3e9] }];

  const { rows, notes } = told({ ...sampleApplication([call(2105, failedId, refused)]), logs, readLines: () => [] });

  expect(rows).toEqual(["submit", parting, "POST /charges", lines[0]]);
  expect(notes).toEqual([
    "Minos saw no requests to a database or a queue. What a service does with its own files is not shown.",
  ]);
});

test("the query with which the client lists the effects is no step of an id", () => {
  const query = request(6001, "SELECT id FROM ledger", { caller: "api", ids: [healthyId, failedId] });
  const steps = [...work(2100, failedId), listing(6000, [healthyId, failedId, failedId]), query];

  const { rows, sentences } = told(sampleApplication(steps, { source: "client" }));

  expect(rows).not.toContain(query.kind);
  expect(sentences[0]).toBe("The effect of the id 1100000002 was listed twice.");
});

/** The worker books the id, and ends before it has acknowledged the job. Minos then breaks the job's second delivery. */
function redeliveredJob(): ReportInput {
  const ids = [failedId];
  const fetchJob = { server: "queue", connection: 2, ids };
  const detail = { link: "worker>queue", caller: "worker", server: "queue", kind: "unknown request 1", ids };

  return sampleApplication(
    [
      listing(3900, [healthyId]),
      request(4000, detail.kind, fetchJob),
      request(4005, "RPUSH ledger", { ids }),
      listing(4100, [healthyId, failedId]),
      {
        type: "node",
        time: 4200e6,
        node: "worker",
        what: "exited",
        expected: true,
        detail: { code: 1, signal: null, log_tail: [] },
      },
      request(6000, detail.kind, { ...fetchJob, broken: "answer-lost" }),
      { time: 6000e6, ...requestBroken.of({ ...detail, how: "answer-lost" }) },
      request(6500, detail.kind, fetchJob),
      request(6505, "RPUSH ledger", { ids }),
      listing(7000, [healthyId, failedId, failedId]),
    ],
    { source: "client" },
  );
}

test("the handshake with a server is told as a new connection, and no service repeats that of another", () => {
  const ofApi = request(2005, "login", { caller: "api", connection: 7, broken: "answer-lost" });
  const { sentences } = told(sampleApplication([ofApi, request(2006, "login", { connection: 8 })]));

  expect(sentences.join(" ")).toContain("api opened a new connection to db, which Minos broke.");
  expect(sentences.join(" ")).not.toMatch(/login|again/);
});

test("a listed duplicate is told by what followed its first effect, and not by a break of its redelivery", () => {
  const { sentences } = told(redeliveredJob());

  expect(sentences.slice(2, 4)).toEqual([
    "At 4.200 s, after `RPUSH ledger`, worker went down.",
    "Then worker sent `unknown request 1` to queue again and sent `RPUSH ledger` again.",
  ]);
});

test("the cause of a listed duplicate is dated by its first effect, and names no break of its redelivery", () => {
  const [violation] = redeliveredJob().verdict.violations;

  expect(violation?.window).toEqual({ fromNs: 2000e6, likelyNs: 3900e6, toNs: 7010e6 });
});

test("the end of a fault closes a connection only after the last request that its relay has passed on", () => {
  const spec = { kind: "lost-answers", of: "services" } as const;
  const stageAt = (atMs: number, stage: "requested" | "confirmed-on" | "heal-requested" | "confirmed-off") =>
    ({
      type: "fault",
      time: atMs * 1e6,
      fault: 0,
      stage,
      kind: spec.kind,
      spec,
      targets: ["db"],
      evidence: {},
    }) as const;
  const happenings = [
    stageAt(2500, "requested"),
    stageAt(2600, "confirmed-on"),
    stageAt(3600, "heal-requested"),
    request(4000, "RPUSH ledger", { ids: [failedId] }),
    stageAt(4100, "confirmed-off"),
    request(6000, "RPUSH ledger", { ids: [failedId] }),
    listing(7000, [healthyId, failedId, failedId]),
  ];

  const { sentences } = told(sampleApplication(happenings, { source: "client" }));

  expect(sentences[2]).toBe("At 4.000 s, after `RPUSH ledger`, Minos reset the open connections to db.");
});

test("an overtaken id stands beside the one that has overtaken it", () => {
  const { failed, other } = told(sampleApplication(work(9500, failedId), { ordered: true }));

  expect([failed.id, other?.id]).toEqual([String(failedId), String(laterId)]);
});

test("the Markdown has both diagrams, and no statement can break out of them", () => {
  const hostile = request(2100, "a;\n```<b>%%#", { ids: [failedId], broken: "request-lost", answer: undefined });

  const paragraphs = issueParagraphs(sampleApplication([hostile]));

  const diagrams = paragraphs.filter((paragraph) => paragraph.startsWith("```mermaid\nsequenceDiagram\n"));
  expect(diagrams).toHaveLength(2);
  expect(diagrams[0]).toContain("p3-xp2: (2.100 s) a#59; #96;#96;#96;#60;b#62;#37;#37;#35;\n");
  expect(paragraphs[1]).toMatch(/^\*\*The id 1100000002 never had an effect\.\*\* [^*]+$/);
});

test("a duplicate is told with the reset that cost its acknowledgement, and not with a break of its retry", () => {
  const spec = { kind: "closed-connections", of: "services" };
  const reset = {
    type: "fault",
    time: 2104e6,
    fault: 0,
    kind: spec.kind,
    stage: "requested",
    targets: ["db"],
    spec,
    evidence: {},
  } as const;
  const firstTry = [...take(2100, [failedId]), reset, call(2105, failedId)];
  const brokenRetry = take(4000, [failedId], { broken: "request-lost" });

  const { sentences } = told(sampleApplication([...firstTry, ...brokenRetry, ...work(5000, failedId)]));

  expect(sentences[2]).toContain("Minos reset the open connections to db");
  expect(sentences[3]).toContain("a healthy id went on with `UPDATE jobs SET done`");
});

test("an effect on another route is no second effect, and the story names the route that is missing", () => {
  const authorisations = [
    call(1104, healthyId, { route: "POST /holds" }),
    call(2104, failedId, { route: "POST /holds" }),
  ];

  const { sentences, other } = told(sampleApplication([...authorisations, call(2105, failedId, refused)]));

  expect(other?.steps.flatMap(({ effect }) => effect ?? [])).toEqual([1, 1]);
  expect(sentences[0]).toBe("The id 1100000002 never had the effect of `POST /charges`.");
});

test("a held call that is carried out after its own retry is the one that the story turns on", () => {
  const { sentences } = told(sampleApplication([...work(3000, failedId), call(5000, failedId, { trouble: "hold" })]));

  expect(sentences[2]).toContain("which Minos held");
  expect(sentences[3]).toBe("Its first effect had come at 3.005 s, when worker called `POST /charges`.");
});

test("overlapping jobs are told with the calls of both ids", () => {
  const run = sampleApplication([call(9500, failedId, { trouble: "hold", caller: "slow" })], { ordered: true });
  const overlap = {
    class: "overlapping jobs",
    operations: [1, 2],
    window: { fromNs: 2e9, likelyNs: 7e9, toNs: 9105e6 },
  };
  const violations = run.verdict.violations.map((violation) => ({ ...violation, ...overlap }));

  const { sentences } = told({ ...run, verdict: { ...run.verdict, violations } });

  expect(sentences[2]).toBe("At 7.000 s, slow called `POST /charges`, which Minos held.");
  expect(sentences[3]).toContain("worker called `POST /charges` for the id 1100000003, which has the same key");
});

test("a later fault on a route that has had its effect does not hide the refusal on another", () => {
  const heldMail = call(3000, failedId, { route: "MAIL", trouble: "hold" });
  const calls = [call(2105, failedId, refused), heldMail];

  const { sentences } = told(sampleApplication(calls, { routes: ["POST /charges"] }));

  expect(sentences[2]).toBe("At 2.105 s, worker called `POST /charges`, which Minos refused.");
});

test("the story admits that a broken request is only a guess if no request has named the id", () => {
  const requests = [request(2100, "SELECT * FROM members", { broken: "answer-lost" })];

  const { sentences } = told({ ...sampleApplication(requests), readLines: () => requests });

  expect(sentences[3]).toContain("No request of worker has named the id");
});

test("an effect that came only after the wait is told as that, and the steps after the wait explain nothing", () => {
  const input = sampleApplication(lostCommit);
  const rescue = call(41_000, failedId);

  const { sentences } = told({ ...input, events: [...input.events, rescue] });

  expect(sentences[0]).toBe(
    "The id 1100000002 had no effect while the load was off, but only at 41.000 s, when further ids had come.",
  );
  expect(sentences.slice(3)).toEqual([
    "Minos saw no further request that named the id, whereas a healthy id went on with `POST /charges`.",
  ]);
});

test("the story names the end of a worker that was to retry, although it had looked for further jobs before", () => {
  const poll = request(2110, "SELECT FROM jobs");
  const detail = { code: null, signal: "SIGKILL", log_tail: [] };
  const death = { type: "node", time: 2300e6, node: "worker", what: "exited", expected: true, detail } as const;

  const { sentences } = told(
    sampleApplication([...take(2100, [failedId]), call(2105, failedId, refused), poll, death]),
  );

  expect(sentences[3]).toMatch(/^At 2\.300 s, worker .*, and after that the call never came again/);
});

describe("an id that no request has named", () => {
  const detail = { code: null, signal: "SIGKILL", log_tail: [] };
  const deathAt = (atMs: number) =>
    ({ type: "node", time: atMs * 1e6, node: "api", what: "exited", expected: true, detail }) as const;

  /** The sentence about the decisive step, if only this node has named a healthy id. */
  function blameIfNamedBy(caller: string): string | undefined {
    const ofHealthyId = [request(1001, "INSERT INTO jobs", { caller, ids: [healthyId] })];
    const input = sampleApplication([deathAt(2300), deathAt(8000)]);
    return told({ ...input, readLines: () => ofHealthyId }).sentences[2];
  }

  test("is blamed on the first end of the node that accepted it, and not on a later one", () => {
    expect(blameIfNamedBy("api")).toBe("At 2.300 s, api went down.");
  });

  test("may have left that node if Minos cannot read ids in its requests", () => {
    expect(blameIfNamedBy("worker")).toBe("At 8.000 s, api went down.");
  });
});

test("a held call does not seem to have got its answer, and a second duplicate has a diagram too", () => {
  const calls = [
    call(2100, failedId, { trouble: "hold", status: 200 }),
    call(5000, failedId, { status: 200 }),
    call(9500, laterId),
  ];
  const { story } = decodeReport(sampleApplication(calls));

  const answers = (story && waysOf(story))?.failed.steps
    .filter(({ type }) => type === "call")
    .map(({ answer }) => answer);
  expect(answers).toEqual(["200, but Minos held that answer back", "200"]);
  expect(story?.furtherFigures).toMatchObject([{ violation: 1, content: { failed: { id: String(laterId) } } }]);
});
