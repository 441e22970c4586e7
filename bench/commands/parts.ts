// The parts of `npm run bench -- commands`. Each gives a section of bench/RESULTS.md.
import { linkSync, mkdtempSync, realpathSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { Porcupine } from "../checker-peer.js";
import { table } from "../checker-text.js";
import { modelOfObject, writeObjectHistory } from "../object-histories.js";
import { defaultShape, writeTransactions } from "../transaction-histories.js";
import { check, costOf, fastest, generated, megabytes, minos, seconds, shownCost, type Cost } from "./measure.js";
import { registerShape, writeRegisters, type RegisterFormat } from "./register-files.js";

export interface Settings {
  /** For the histories. */
  readonly folder: string;
  readonly awdit: string | undefined;
  /** Divides every size, for a quick try. */
  readonly shrink: number;
}

export interface Section {
  readonly title: string;
  readonly text: readonly string[];
}

const million = 1_000_000;
const names = { edn: "Jepsen's EDN", json: "Jepsen's JSON", minos: "history.jsonl" } as const;
const roundsFor = (count: number): number => (count < million ? 5 : 2);
const counted = (count: number): string => count.toLocaleString("en");
const sizeOf = (file: string): string => megabytes(statSync(file).size / 1e6);
const times = (ratio: number): string => `${ratio.toFixed(2)} ×`;

function registerFile({ folder }: Settings, format: RegisterFormat, count: number): string {
  const name = `register-${count}.${format === "edn" ? format : `${format}.jsonl`}`;
  return generated(join(folder, name), (path) => writeRegisters(format, count, path));
}

const costsOfRegisters = new Map<string, Cost>();

/** What other histories are compared with. It is measured only once. */
function millionRegisters(settings: Settings, format: RegisterFormat): Cost {
  const file = registerFile(settings, format, million / settings.shrink);
  const cost = costsOfRegisters.get(file) ?? fastest(2, [check(file)])[0];
  costsOfRegisters.set(file, cost);
  return cost;
}

function start(): Section {
  const commands = ["--version", "--help", "check --help", "run --help"];
  const [node, ...ours] = fastest(10, [
    { command: [process.execPath, "-e", "0"], expected: /^$/ },
    ...commands.map((command) => minos(/./, ...command.split(" "))),
  ]);
  const rows = ours.map(({ wallSeconds }, at) => {
    const ratio = wallSeconds / node.wallSeconds;
    return [`\`minos ${commands[at]}\``, seconds(wallSeconds), times(ratio)];
  });
  const text = [
    `\`node -e 0\` takes ${seconds(node.wallSeconds)}.`,
    "",
    ...table(["command", "time", "÷ Node.js"], rows),
  ];
  return { title: "The start", text };
}

function registers(settings: Settings): Section {
  const porcupine = Porcupine.build();
  if (porcupine === null) throw new Error("the part about registers needs Porcupine");
  const formats = ["edn", "json", "minos"] as const;
  const rows: string[][] = [];
  try {
    for (const size of [100_000, million]) {
      const count = size / settings.shrink;
      const theirFile = registerFile(settings, "porcupine", count);
      const files = formats.map((format) => registerFile(settings, format, count));
      const [theirs, ...ours] = fastest(roundsFor(size), [
        { command: porcupine.wholeCommand(theirFile), expected: /"valid"/ },
        ...files.map((file) => check(file)),
      ]);
      const cells = (file: string, cost: Cost) => [sizeOf(file), shownCost(cost), seconds(cost.cpuSeconds)];
      rows.push([`${counted(count)}, Porcupine`, ...cells(theirFile, theirs), "–", "–"]);
      for (const [at, format] of formats.entries()) {
        const file = files[at] ?? "";
        const cost = ours[at] ?? theirs;
        const time = cost.wallSeconds / theirs.wallSeconds;
        const memory = cost.peakMb / theirs.peakMb;
        costsOfRegisters.set(file, cost);
        rows.push([`${counted(count)}, ${names[format]}`, ...cells(file, cost), times(time), times(memory)]);
      }
    }
  } finally {
    porcupine.remove();
  }
  const text = [
    `${registerShape.clients} clients read and write ${registerShape.keys} keys, with unique values. The peer is ${porcupine.version}, with a partition by key and on all processors. Its file has one line for each operation, and the others have two.`,
    "",
    ...table(["operations", "file", "command", "processor", "time ÷ Porcupine", "memory ÷ Porcupine"], rows),
  ];
  return { title: "Registers, beside Porcupine", text };
}

/** A short simulated run gets a long history. Without its verdict, `minos report` must judge it again. */
function storedRun(settings: Settings): readonly (readonly string[])[] {
  const count = (2.5 * million) / settings.shrink;
  const file = registerFile(settings, "minos", count);
  const results = mkdtempSync(join(settings.folder, "results-"));
  try {
    costOf(minos(/valid/, ..."run --on simulation --nemesis none --time-limit 2s --results".split(" "), results));
    const run = realpathSync(join(results, "latest"));
    for (const name of ["history.jsonl", "verdict.json"]) rmSync(join(run, name));
    linkSync(file, join(run, "history.jsonl"));
    const [checked, reported] = fastest(1, [check(run), minos(/report\.html/, "report", run)]);
    const what = `${counted(count)} in a stored run`;
    return [
      [`${what}: \`minos check\``, sizeOf(file), shownCost(checked)],
      [`${what}: \`minos report\``, sizeOf(file), shownCost(reported)],
    ];
  } finally {
    rmSync(results, { recursive: true });
  }
}

function long(settings: Settings): Section {
  const count = (10 * million) / settings.shrink;
  const file = registerFile(settings, "edn", count);
  const [ten] = fastest(1, [check(file)]);
  const rows = [[`${counted(count)} from ${names.edn}`, sizeOf(file), shownCost(ten)], ...storedRun(settings)];
  const text = [
    "These are the same registers, with the default limits.",
    "",
    ...table(["operations", "file", "command"], rows),
  ];
  return { title: "Long histories", text };
}

function objects(settings: Settings): Section {
  const count = million / settings.shrink;
  const rows = (["edn", "minos"] as const).flatMap((format) =>
    (["set", "log", "bank"] as const).map((kind) => {
      const name = `${kind}-${count}.${format === "edn" ? format : "jsonl"}`;
      const file = generated(join(settings.folder, name), (path) => writeObjectHistory(kind, format, count, path));
      const [cost] = fastest(1, [check(file, "--model", modelOfObject[kind])]);
      const base = millionRegisters(settings, format);
      const time = cost.wallSeconds / base.wallSeconds;
      const memory = cost.peakMb / base.peakMb;
      return [`${kind}, ${names[format]}`, sizeOf(file), shownCost(cost), times(time), times(memory)];
    }),
  );
  const text = [
    `Each history has ${counted(count)} operations, and is compared with as many of registers in the same format.`,
    "",
    ...table(["history", "file", "command", "time ÷ registers", "memory ÷ registers"], rows),
  ];
  return { title: "Sets, logs and banks", text };
}

function transactions({ folder, awdit, shrink }: Settings): Section {
  if (awdit === undefined) throw new Error("the part about transactions needs --awdit PATH");
  const rows = [100_000, million].flatMap((size) =>
    ["read-committed", "read-atomic", "causal"].map((level) => {
      const count = size / shrink;
      const file = generated(join(folder, `rw-register-${count}.txt`), (path) =>
        writeTransactions("rw-register", count, path),
      );
      const [theirs, ours] = fastest(roundsFor(size), [
        { command: [awdit, "check", "-i", level, file], expected: /\bConsistent/ },
        check(file, "--consistency", level),
      ]);
      const speedUp = theirs.wallSeconds / ours.wallSeconds;
      return [`${counted(count)}, ${level}`, shownCost(ours), shownCost(theirs), times(speedUp)];
    }),
  );
  const { clients, maxSteps, keys, writesPerKey } = defaultShape;
  const text = [
    `Both read the same file in Plume's text: ${clients} clients, 1 to ${maxSteps} steps, half of them reads, ${keys} keys at a time, ${writesPerKey} writes to each key. Minos also verifies the order that it finds.`,
    "",
    ...table(["transactions", "Minos", "AWDIT", "speed of Minos"], rows),
  ];
  return { title: "Transactions, beside AWDIT", text };
}

export const parts: ReadonlyMap<string, (settings: Settings) => Section> = new Map(
  Object.entries({ start, registers, long, objects, transactions }),
);
