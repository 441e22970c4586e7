// Tests the layout, order and escaping of a campaign's page.
import { expect, test } from "vitest";
import { campaignPage, resultsPage, type CampaignPageRun, type RunState } from "./campaign-page.js";

function run(
  place: number,
  row: string,
  column: string,
  state: RunState,
  more: Partial<CampaignPageRun> = {},
): CampaignPageRun {
  const common = {
    seed: place,
    settings: null,
    unknownShare: 0.01,
    detail: state === "valid" ? "" : `why ${place}`,
    attempts: 1,
    machine: null,
    starvedBefore: null,
    answered: 1234,
    faults: 5,
  };
  return {
    run: place,
    title: `${row} ${column}`,
    row,
    column,
    state,
    durationMs: 6_100,
    link: `run-${place}/report.html`,
    ...common,
    ...more,
  };
}

const page = (runs: readonly CampaignPageRun[], valid: boolean | "unknown" = "unknown"): string =>
  campaignPage({
    name: "nightly",
    valid,
    headline: "some sentence",
    finds: [],
    runs,
    lines: [{ label: "pairs", text: "3 of 4" }],
    selfTest: null,
  });

const marksIn = (html: string): readonly string[] =>
  [...html.matchAll(/class="mark [^>]*>([✓✗?!–])(?:<small>\d+<\/small>)?<\/(?:a|span)>/g)].map(
    ([, sign]) => sign ?? "",
  );

test("each run appears in its row and column, and links to its report", () => {
  const html = page([
    run(1, "set", "none", "valid"),
    run(2, "set", "brutal", "violation"),
    run(3, "register", "none", "unknown"),
  ]);
  const matrix = /<table class="matrix">.*?<\/table>/s.exec(html)?.[0] ?? "";
  expect([...matrix.matchAll(/<th scope="(?:row|col)">(.*?)<\/th>/g)].map(([, name]) => name)).toEqual([
    "workload",
    "none",
    "brutal",
    "set",
    "register",
  ]);
  const rows = [...matrix.matchAll(/<tr><th scope="row">(.*?)<\/tr>/g)].map(([, row]) =>
    (row ?? "")
      .split("<td")
      .slice(1)
      .map((cell) => marksIn(cell).join("")),
  );
  expect(rows).toEqual([
    ["✓", "✗"],
    ["?", ""],
  ]);
  expect(matrix).toContain('href="run-2/report.html"');
});

test("runs without a verdict are listed by who must act, the system's first", () => {
  const html = page([
    run(1, "set", "none", "not run", { link: null }),
    run(2, "set", "none", "unknown", { owner: "machine" }),
    run(3, "set", "none", "unknown", { owner: "system", advice: "read the logs" }),
    run(4, "set", "none", "violation"),
  ]);

  expect(sectionOf(html, "Without a verdict: 3 of 4 runs")).toMatch(
    /Look at the system.*why 3.*Advice: read the logs.*calmer machine.*why 2.*Not made.*why 1/,
  );
});

test("a valid campaign has neither finds nor runs without a verdict", () => {
  const html = page([run(1, "set", "none", "valid")], true);
  expect(html).not.toMatch(/Without a verdict|<article/);
  expect(html).toContain('<header class="good"><h1>Valid</h1>');
});

test("no text of a run is markup, and the page loads nothing", () => {
  const evil = `</style><img src=x onerror="alert(1)">`;
  const html = campaignPage({
    name: evil,
    valid: false,
    headline: evil,
    finds: [{ title: evil, story: evil, explanation: evil, origin: evil, runs: [1], next: evil }],
    lines: [{ label: evil, text: evil }],
    reasons: [{ label: evil, text: evil, isVerbatim: true }],
    gaps: [{ label: evil, text: evil }],
    selfTest: { heading: evil, noun: evil, rows: [{ state: "valid", outcome: evil, name: evil, detail: evil }] },
    runs: [
      run(1, evil, evil, "violation", {
        title: evil,
        detail: evil,
        settings: evil,
        link: `"><script>`,
      }),
    ],
  });
  expect(html).not.toContain("<img");
  expect(html).not.toContain("<script");
  expect(html.match(/(?:src|href)="(?!&quot;)[^"]*"/g)).toBeNull();
  expect(html).toContain("default-src 'none'");
});

test("no text of a run or of a campaign is markup on the page of a folder of results", () => {
  const evil = `"><script>alert(1)</script>`;

  const html = resultsPage({
    name: evil,
    headline: evil,
    finds: [{ title: evil, story: evil, explanation: evil, origin: evil, runs: [1], next: evil }],
    runs: (["violation", "unknown"] as const).map((state, index) =>
      run(index + 1, evil, evil, state, { detail: evil, settings: evil, link: evil }),
    ),
    batches: [evil, null].map((link) => ({ name: evil, valid: false, summary: evil, hasEnded: true, link })),
  });

  expect(html).not.toContain("<script");
  expect(html).toContain("alert(1)");
});

test.each([
  ["is blamed", true, "bad"],
  ["only fits", false, "unsure"],
])("the grid of a hunt marks a family that %s", (_, isBlamed, kind) => {
  const pairs = [{ workload: "register", family: "restarts", trials: 3, failure: { isBlamed, link: null } }];
  const hunt = { name: "hunt", valid: false, headline: "", finds: [], runs: [], lines: [], selfTest: null };

  const html = campaignPage({ ...hunt, allRuns: 1, reach: { growths: [], notes: [], pairs } });

  expect(html).toContain(`restarts</th><td class="${kind}">`);
});

test("the page of a hunt begins with what to do next, has no empty rows, and ends with its folded gaps", () => {
  const pairs = [3, 0].map((trials) => ({ workload: "set", family: `family-${trials}`, trials, failure: null }));
  const hunt = { name: "hunt", valid: true, headline: "", finds: [], runs: [], lines: [], selfTest: null };
  const reasons = [{ label: "next", text: "minos hunt", isVerbatim: true } as const];
  const gaps = [{ label: "untried", text: "clocks" }];

  const html = campaignPage({ ...hunt, allRuns: 1, reasons, gaps, reach: { growths: [], notes: [], pairs } });

  expect(html).toContain('<main><section><dl class="coverage"><dt>next</dt><dd><code>minos hunt</code>');
  expect(html.match(/family-\d/g)).toEqual(["family-3"]);
  expect(html).toMatch(/<details><summary>What was not reached.*clocks.*<\/details><\/section><\/main>/);
});

const sectionOf = (html: string, title: string): string =>
  html.split("<section>").find((part) => part.startsWith(`<h2>${title}`)) ?? "";

test("a cell says how its worst runs ended, and names the seeds", () => {
  const html = page([
    run(1, "set", "none", "valid", { seed: 11 }),
    run(2, "set", "none", "unknown", { seed: 12 }),
    run(3, "set", "brutal", "valid", { seed: 4_000_000_000 }),
  ]);
  expect(html).toContain('<td class="cell unsure"><strong>? unknown in 1 of 2</strong>');
  expect(html).toContain('<td class="cell good"><strong>✓ valid</strong>');
  expect(html).toContain("✓<small>11</small>");
  expect(html).not.toContain("<small>4000000000</small>");
});

test("the page begins with a card for each find: its story, how often it showed, its report and the next command", () => {
  const runs = [run(1, "set", "none", "valid"), run(2, "set", "none", "violation")];
  const find = {
    title: "stale read",
    story: "n1 was paused.",
    explanation: null,
    origin: "",
    runs: [2],
    next: "minos shrink x",
  };

  const html = campaignPage({
    name: "nightly",
    valid: false,
    headline: "",
    finds: [find],
    runs,
    lines: [],
    selfTest: null,
  });

  expect(html).toMatch(
    /<main><section><h2>1 find<.*n1 was paused.*1 of 2 runs, first in run 2.*href="run-2\/report.html">Open the report.*minos shrink x/,
  );
});

test("a page that is still live does not call its runs valid, and reloads itself", () => {
  const runs = [run(1, "set", "none", "valid")];

  const html = campaignPage({
    name: "x",
    valid: true,
    headline: "",
    finds: [],
    runs,
    lines: [],
    selfTest: null,
    status: { backends: [], began: "", updated: "", underWay: { activity: "Making runs" } },
  });

  expect(html).toMatch(/<h1>Under way<\/h1>[^]*id="under-way"[^]*location\.reload/);
});

test("a mutant's score counts the runs that detected it, and the headline says that the system is not to blame", () => {
  const runs = [
    run(1, "set", "none", "violation", { settings: "bug=M14" }),
    run(2, "set", "none", "valid", { settings: "bug=M14" }),
    run(3, "set", "none", "valid", { settings: "bug=M3" }),
  ];
  const html = page(runs, false);
  const part = sectionOf(html, "Settings and canaries");
  expect(part).toContain("detected: 1 of 2");
  expect(part).toContain("missed in all</span>: 0 of 1");
  expect(html).toContain("Only runs with bug=M14 have violations.");
  expect(page([...runs, run(4, "set", "none", "violation")], false)).not.toContain("Only runs with");
});

test("a hunt gets charts only once they can show a trend, and its totals are no terminal text", () => {
  const pageAfter = (runCount: number): string => {
    const points = Array.from({ length: runCount }, (_, index) => ({ ms: 1000 * (index + 1), count: 7 + index }));
    const reach = { growths: [{ name: "trials", points }], notes: [], pairs: [] };
    const lines = [
      { label: "untested", text: "power cuts" },
      { label: "", text: "clocks" },
    ];
    const hunt = { name: "hunt", valid: true, headline: "", finds: [], runs: [], selfTest: null };
    return campaignPage({ ...hunt, allRuns: runCount, reach, lines });
  };

  expect(pageAfter(1)).toContain("<figure><figcaption><strong>7</strong> trials</figcaption></figure>");
  expect(pageAfter(1)).toContain("<dt>untested</dt><dd>power cuts</dd><dd>clocks</dd>");
  expect(pageAfter(3)).toContain("<svg");
});
