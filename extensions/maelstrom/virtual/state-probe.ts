// Finds out whether a program keeps state in a file, and so claims to survive a kill.
//
// Watching the running node does not show that: `if (existsSync(file))` may lead to a read, or to the removal of an old
// log. So the probe tries a restart, outside of the run and on a clock of its own. It starts one copy of the program on
// a copy of the node's disk, and another on an empty disk, and gives both the input that the node has got. A file holds
// state if the first copy reads it, a fresh start would not have produced the same bytes, and the two copies send
// different messages.
import { basename, relative } from "node:path";
import { EventQueue } from "../../simulation/index.js";
import { createRandom } from "../../../common/index.js";
import { startGuest, type GuestDisk, type GuestProgram } from "../guest/index.js";

/** The content of each file, by its path from the node's working folder. */
type Files = ReadonlyMap<string, Buffer>;

/** What a copy of the program did. */
interface ProbeResult {
  /** The files as they were after `init`. */
  readonly files: Files;
  /** All that the copy sent, without timestamps. */
  readonly sent: string;
}

/** A copy gets this much time for `init`, and as much again for the later messages. */
const phase = { durationNs: 2e9, maxEvents: 5_000 };
/** Only about this much of the node's input is kept for the copies. */
const maxInputLength = 2 ** 16;
/** A number of 12 digits or more, which is taken for a timestamp. */
const timestampPattern = /\d{12,}(?:\.\d+)?/g;

export class StateProbe {
  /** The name of a file with state, once one is found. */
  file: string | undefined;
  /** The first pieces of the node's input. The first of all is `init`. */
  readonly #inputs: string[] = [];
  #inputLength = 0;
  /** The node's files after it had handled `init`. */
  #afterInit: Files = new Map();
  #writesAtLastProbe = 0;

  constructor(
    private readonly program: GuestProgram,
    private readonly disk: GuestDisk,
  ) {}

  /** Call this from an event of the clock, before the node gets a piece of input. */
  beforeInput(text: string): void {
    if (this.file !== undefined) return;
    const { disk } = this;
    if (this.#inputs.length === 1) this.#afterInit = disk.files();
    if (this.#inputLength < maxInputLength) this.#inputs.push(text);
    this.#inputLength += text.length;

    // A probe is costly. So the next one waits until the node's number of writes has more than doubled since the last
    // probe. A program that only logs is thus probed ever more rarely.
    const hasHandledInit = this.#inputs.length >= 2;
    const hasWrittenEnough = disk.writes > 2 * this.#writesAtLastProbe;
    if (!hasHandledInit || !hasWrittenEnough || !disk.seeksOwnFile) return;

    this.#writesAtLastProbe = disk.writes;
    this.file = this.#probe();
  }

  /** Returns the name of a file with state, if the probe finds one. */
  #probe(): string | undefined {
    const currentFiles = this.disk.files();
    const copy = this.disk.copy({ isEmpty: false });
    const restarted = this.#runCopy(copy);
    const pathsRead = [...copy.filesRead]
      .map((path) => relative(copy.home, path))
      .filter((path) => !path.startsWith(".."));
    if (pathsRead.length === 0) return undefined;

    // A program may read its old log or its statistics, without acting on them. Such files hold no state, so the copy
    // must send other messages than one that starts on an empty disk.
    const fresh = this.#runCopy(this.disk.copy({ isEmpty: true }));
    if (restarted.sent === fresh.sent) return undefined;

    // A file with a pid, a lock or default settings is the same after every start, and holds no state. So a file counts
    // only if it has changed since `init`, or if a restart leaves it different from a first start, as a counter would
    // be.
    const statePath = pathsRead.find(
      (path) => differs(path, currentFiles, this.#afterInit) || differs(path, restarted.files, fresh.files),
    );
    return statePath && basename(statePath);
  }

  /** Starts a copy of the program on a disk, and gives it the node's input. */
  #runCopy(disk: GuestDisk): ProbeResult {
    const clock = new EventQueue();
    let sent = "";
    const guest = startGuest({
      program: this.program,
      disk,
      clock,
      random: createRandom(0, "probe"),
      onOutput(text) {
        sent += text;
      },
      onError: () => undefined,
      onEnd: () => undefined,
    });

    const runPhase = (input: string, atNs: number): void => {
      const untilNs = atNs + phase.durationNs;
      clock.at(atNs, () => guest.input(input));
      for (let left = phase.maxEvents; left > 0 && (clock.nextNs ?? Infinity) < untilNs; left -= 1) clock.step();
    };
    runPhase(this.#inputs[0] ?? "", 0);
    const files = disk.files();
    // Some programs read a file only when a request needs it, so the copy also gets the later input.
    runPhase(this.#inputs.slice(1).join(""), phase.durationNs);
    guest.kill();

    // Work on the disk takes time, so the timestamps of two copies always differ. They are removed for the comparison.
    return { files, sent: sent.replaceAll(timestampPattern, "") };
  }
}

const differs = (path: string, first: Files, second: Files): boolean =>
  first.get(path)?.toString("latin1") !== second.get(path)?.toString("latin1");
