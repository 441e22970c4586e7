// Tests the layout, order and escaping of a campaign's page.
import { expect, test } from "vitest";
import { campaignPage, type CampaignPageRun, type RunState } from "./campaign-page.js";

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
    violations: [],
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
    runs,
    lines: ["pairs 3 of 4", "bound"],
    canary: null,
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

test("runs that are not valid are listed with their reasons, violations first", () => {
  const html = page(
    [
      run(1, "set", "none", "not run", { link: null }),
      run(2, "set", "none", "unknown"),
      run(3, "set", "none", "violation"),
    ],
    false,
  );
  const list = /<ul class="runs">.*?<\/ul>/s.exec(html)?.[0] ?? "";
  expect(marksIn(list)).toEqual(["✗", "?", "–"]);
  expect(list).toContain("why 3");
  expect(html).toContain("Not valid: 3 of 3");
  expect(html).toContain('<header class="bad"><h1>Violation</h1>');
});

test("a valid campaign has no list of runs that are not valid", () => {
  const html = page([run(1, "set", "none", "valid")], true);
  expect(html).not.toContain("Not valid");
  expect(html).toContain('<header class="good"><h1>Valid</h1>');
});

test("no text of a run is markup, and the page loads nothing", () => {
  const evil = `</style><img src=x onerror="alert(1)">`;
  const html = campaignPage({
    name: evil,
    valid: false,
    headline: evil,
    lines: [evil],
    canary: [{ canary: evil, outcome: "caught", detail: evil }],
    runs: [
      run(1, evil, evil, "violation", {
        title: evil,
        detail: evil,
        settings: evil,
        violations: [{ fingerprint: evil, class: evil, message: evil }],
        link: `"><script>`,
      }),
    ],
  });
  expect(html).not.toContain("<img");
  expect(html).not.toContain("<script");
  expect(html.match(/(?:src|href)="(?!&quot;)[^"]*"/g)).toBeNull();
  expect(html).toContain("default-src 'none'");
});

const stale = { fingerprint: "stale read/linearizability/get", class: "stale read", message: "a get returned 1" };
const lost = { fingerprint: "lost write/linearizability/write", class: "lost write", message: "a put is gone" };

const sectionOf = (html: string, title: string): string =>
  html.split("<section>").find((part) => part.startsWith(`<h2>${title}`)) ?? "";

test("a cell says how its worst runs ended, and names the seeds", () => {
  const html = page([
    run(1, "set", "none", "valid", { seed: 11 }),
    run(2, "set", "none", "unknown", { seed: 12 }),
    run(3, "set", "brutal", "valid", { seed: 4_000_000_000 }),
  ]);
  expect(html).toContain('<td class="cell unsure"><strong>? 1 of 2 unknown</strong>');
  expect(html).toContain('<td class="cell good"><strong>✓ valid</strong>');
  expect(html).toContain("✓<small>11</small>");
  expect(html).not.toContain("<small>4000000000</small>");
});

test("violations are grouped by fingerprint, each run once, the most frequent first", () => {
  const part = sectionOf(
    page([
      run(1, "set", "none", "violation", { violations: [lost, stale] }),
      run(2, "set", "none", "violation", { violations: [stale, stale] }),
      run(3, "set", "none", "valid"),
    ]),
    "Violations of 2 kinds",
  );
  expect(part.indexOf("stale read/linear")).toBeLessThan(part.indexOf("lost write/linear"));
  expect(part).toContain("<td>2 of 3</td>");
  expect(part).toContain("<td>1 of 3</td>");
  expect(marksIn(part)).toHaveLength(3);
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
