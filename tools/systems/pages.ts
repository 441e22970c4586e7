// Fills the tables of docs/systems.md, bench/SYSTEMS.md and each system's README. The text around them is not generated.
import type { CatalogueEntry } from "../../system/index.js";
import { filled } from "../filled.js";
import { table } from "../table.js";
import { faultsBySystem } from "./faults.js";
import { nameOf, readResults, argsOf, type Result, type RunFigures, type Subject } from "./results.js";

export function readmeOf({ name, errors }: CatalogueEntry): string {
  const rows = errors.map((error) => [error.name, `\`${error.outcome}\``, error.evidence]);
  return filled(`system/${name}/README.md`, { errors: table(["error", "outcome", "how it was established"], rows) });
}

const distinct = (texts: readonly string[]): string => [...new Set(texts)].join(", ");
const count = (value: number): string => value.toLocaleString("en");
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const commandOf = (subject: Subject): string => `\`${argsOf(subject).join(" ")}\``;

const subjectCells = ({ system, version, settings, claim }: Subject): readonly string[] => [
  `${system} ${version}`,
  settings === "" ? "default" : `\`${settings.replaceAll(",", "`, `")}\``,
  claim,
];

/** What the runs of one row found. Unknown runs prove nothing, so their time does not count. */
export function findingCells(runs: readonly RunFigures[]): readonly string[] {
  const those = (validity: RunFigures["valid"]) => runs.filter(({ valid }) => valid === validity);
  const clean = those(true);
  const broken = those(false);
  const unknown = those("unknown");
  const classes = broken.flatMap(({ found }) => found);
  const found = distinct(
    classes.map((one) => (one.source === null ? `**${one.class}**` : `[${one.class}](${one.source})`)),
  );
  const minutes = count(Math.floor(sum(clean.map(({ loadS }) => loadS)) / 6) / 10);
  const nothing = `nothing in ${minutes} minutes with ${sum(clean.map((one) => one.confirmedFaults))} faults`;
  const times = broken.map(({ tookS }) => tookS);
  return [
    broken.length > 0 ? found : clean.length > 0 ? nothing : "no verdict",
    `${broken.length} of ${runs.length}${unknown.length === 0 ? "" : `; ${unknown.length} unknown`}`,
    broken.length === 0 ? "" : `${[...new Set([Math.min(...times), Math.max(...times)])].join(" to ")} s`,
  ];
}

function runsTable(results: readonly Result[]): string {
  if (results.length === 0) return "Not measured yet.";
  const rows = [...new Map(results.map((one) => [nameOf(one), one]))].map(([name, subject]) => {
    const own = results.filter((one) => nameOf(one) === name);
    const seed = own.find(({ run }) => run?.valid === false)?.seed;
    const flags = [...subject.flags, ...(seed === undefined ? [] : [`--seed ${seed}`])];
    const cells = findingCells(own.flatMap(({ run }) => run ?? []));
    return [...subjectCells(subject), ...cells, commandOf({ ...subject, flags })];
  });
  return table(["system", "settings", "claim", "found", "in runs", "after", "`minos run`"], rows);
}

function powerTable(results: readonly Result[]): string {
  const rows = results.flatMap(({ cuts, ...subject }) => {
    if (cuts === undefined) return [[...subjectCells(subject), "no verdict", "", "", "", ""]];
    const figures = [cuts.confirmedCuts, cuts.acknowledged, cuts.lost, cuts.unreadable, cuts.brokenClusters];
    return [[...subjectCells(subject), ...figures.map(count)]];
  });
  return table(["system", "settings", "claim", "cuts", "acknowledged", "lost", "unreadable", "broken clusters"], rows);
}

export const systemsPage = (): string => filled("docs/systems.md", { faults: faultsBySystem() });

export function resultsPage(): string {
  const results = readResults();
  const of = (name: Subject["table"]) => results.filter((one) => one.table === name);
  const machines = results.map(({ machine }) => machine);
  return filled("bench/SYSTEMS.md", {
    measured: `The machines were: ${[...new Set(machines)].join("; ")}.`,
    runs: runsTable(of("runs")),
    docker: runsTable(of("docker")),
    upgrades: runsTable(of("upgrades")),
    long: runsTable(of("long")),
    power: powerTable(of("power")),
  });
}
