// The systems with planted bugs in which `npm run bench -- finds` hunts. README.md says how a hunt is scored.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { jarFile, jarProgram } from "../../test/jar/jar.js";
import { releaseWithBugs } from "../detect/release.js";
import { switchOn } from "../detect/switches.js";
import { bugsOf, readBugTable } from "../detect/table.js";

export interface PlantedBug {
  readonly name: string;
  /** Matches what a find of this bug tells: its violation, its steps and its cause. */
  readonly sign: RegExp;
  /** Matches the first step of a confirmed find, or a call or a statement that it has hit, if that is the guilty one. */
  readonly guilty: RegExp;
}

/** How to hunt in a set-up that has been prepared. */
export interface Target {
  /** The options of `minos hunt` that name the system. */
  readonly args: readonly string[];
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string>>;
  /** Switches the bugs off again. */
  close?(): unknown;
}

export interface SetUp {
  readonly name: string;
  readonly bugs: readonly PlantedBug[];
  /** Matches the finds of bugs that the system has without any planted one. They do not count. */
  readonly ownBugs?: RegExp;
  /** Builds or installs what is missing, below `folder` if it needs a place. */
  prepare(folder: string): Target;
}

const joinedNamesOf = (bugs: readonly PlantedBug[]): string => bugs.map(({ name }) => name).join("+");

/** Jar with the patches of these names, from test/jar/wrong. */
export function jar(...bugs: readonly PlantedBug[]): SetUp {
  const variant = joinedNamesOf(bugs);

  return {
    name: `jar-${variant}`,
    bugs,
    prepare: (folder) => ({
      args: ["--system", jarFile("system.mjs"), "--set", `variant=${variant}`],
      cwd: folder,
      environment: { JARS: dirname(jarProgram(variant)) },
    }),
  };
}

/** The application of test/job-queues on this queue, with the flaws of these names. */
export function orders(queue: string, ...bugs: readonly PlantedBug[]): SetUp {
  return ordersWithSettings(queue, [], bugs);
}

/** The same application with further settings, such as `PROMISE=exactly-once`. */
export function ordersWithSettings(queue: string, settings: readonly string[], bugs: readonly PlantedBug[]): SetUp {
  const flaws = joinedNamesOf(bugs);

  function prepare(folder: string): Target {
    const cwd = join(folder, "job-queues");
    cpSync("test/job-queues", cwd, { recursive: true });
    if (!existsSync(join(cwd, "app", "packages"))) {
      const install = "install --python-version 3.15 --only-binary :all: --target app/packages -r requirements.txt";
      execFileSync("python3", ["-m", "pip", ...install.split(" ")], { cwd });
      execFileSync("bash", ["examples/compose/build-images.sh"]);
    }

    const application = ["--compose", "compose.yaml,orders.yaml", "--client", "python3 client.py"];
    const args = [...application, "--set", [`QUEUE=${queue}`, `FLAWS=${flaws}`, ...settings].join(",")];
    return { args, cwd, environment: { IMAGE_PREFIX: "minos.local/stand-in/" } };
  }
  return { name: `${queue}-${flaws}`, bugs, prepare };
}

const anyOf = (...patterns: readonly RegExp[]): RegExp => new RegExp(patterns.map(({ source }) => source).join("|"));

/**
 * bench/FINDS.md describes the bugs that these releases have by themselves. For example, a start of NATS deletes messages that
 * should never expire, which its model sends to the subject `lasting`, and it deletes a stream after a failed read of one block.
 * It does not sync a block that it has compacted either, so a power cut drops one write of megabytes at the start of that block.
 * A watcher on a server with a damaged file skips changes, and a removed entry may be back after a kill.
 */
const releases = {
  etcd: { options: [], ownBugs: /object lease-|lease ended early|consistent_index|crc mismatch|folder of \S+snap\/db/ },
  nats: {
    options: ["--set", "sync_interval=always"],
    ownBugs: anyOf(
      /(?:message-get|replica-messages) \S+\.lasting"/,
      /"read \S+\.blk" of \w+ fail/,
      /not synced its write of \d{7,} bytes at byte 0 of \S+\.blk/,
      /injected "damage-file.* A watcher on/,
      /killed it\..* a listing showed it to be gone/,
    ),
  },
} as const;

/** A release of tools/detect. A bug's name lists the switches that it needs, with commas between them. */
function release(system: keyof typeof releases, ...bugs: readonly PlantedBug[]): SetUp {
  const { options, ...ownBugs } = releases[system];

  function prepare(folder: string): Target {
    const table = readBugTable(system);
    const { switchFile, systemsFolder } = releaseWithBugs(table);
    const switches = bugs.flatMap(({ name }) => name.split(","));

    return {
      args: ["--system", system, "--system-version", table.version, ...options],
      cwd: folder,
      environment: { MINOS_SYSTEMS: systemsFolder },
      close: switchOn(switchFile, bugsOf(table), switches),
    };
  }
  return { name: `${system}-${joinedNamesOf(bugs)}`, bugs, ...ownBugs, prepare };
}

export const planted = (name: string, sign: RegExp, guilty = sign): PlantedBug => ({ name, sign, guilty });
/** The sign of a bug that is alone in its set-up. */
export const anyFind = /./;
const failedWrite = /(?:EIO|ENOSPC|error) at write log|"write log[^"]*" of \w+ fail/;

const givesUp = planted("gives-up", /which Minos refused/, /outside service/);
const trustsInsert = planted("trusts-insert", /INSERT|no request or call/, /INSERT|\bdb\b/);
const missedFirstDelete = planted("18274", /as its first event/, /compact/);

export const setUps: readonly SetUp[] = [
  jar(planted("rename-without-sync", /power/i), planted("ignores-write-error", failedWrite)),
  jar(
    planted("removes-log-first", /snapshot/),
    planted("ignores-sync-error", /(?:EIO|ENOSPC|error) at sync log|"sync log[^"]*" of \w+ fail/),
  ),
  orders("celery", givesUp, planted("cancels-unread", /SELECT/, /SELECT|\bdb\b/)),
  orders("procrastinate", givesUp, trustsInsert),
  orders("dramatiq", planted("claims-for-good", /UPDATE|worker-\d/), trustsInsert),
  release("etcd", planted("15237", /progress notification/, /no fault|slow|latency/i), missedFirstDelete),
  release("etcd", planted("17555", /directly after revision/, /compact|slow/i), missedFirstDelete),

  jar(planted("appends-after-error", anyFind, failedWrite)),
  release("nats", planted("6526", anyFind, /without any fault/i)),
  release("nats", planted("5689,7038", anyFind, /leader|partition|pause/i)),
];
