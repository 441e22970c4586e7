// Finds out whether a program keeps state in a file, and so claims to survive a kill.
//
// Its first life does not show that: `if (existsSync(file))` may lead to a read, or to the removal of an old log.
// So a copy of the node restarts on a copy of its disk, on a clock of its own. A file holds state if that restart
// reads bytes from it that the node could not have made anew, and then sends other messages than on an empty disk.
import { basename, relative } from "node:path";
import { EventQueue } from "../../cluster/simulation/index.js";
import { createRandom } from "../../common/index.js";
import { startGuest, type GuestDisk, type GuestProgram } from "../guest/index.js";

type Files = ReadonlyMap<string, Buffer>;

/** The copy gets so much time for `init`, and again for the later messages. */
const phase = { durationNs: 2e9, maxEvents: 5_000 };
const maxInputLength = 2 ** 16;

export class StateProbe {
  /** The name of a file with state, once one is found. */
  file: string | undefined;
  /** The first pieces of the node's input. The first of all is `init`. */
  readonly #inputs: string[] = [];
  #inputLength = 0;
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
    // A program that only logs is probed ever more rarely.
    if (this.#inputs.length < 2 || disk.writes <= 2 * this.#writesAtLastProbe || !disk.seeksOwnFile) return;
    this.#writesAtLastProbe = disk.writes;
    this.file = this.#probe();
  }

  #probe(): string | undefined {
    const present = this.disk.files();
    const copy = this.disk.copy({ isEmpty: false });
    const again = this.#start(copy);
    const read = [...copy.filesRead].map((path) => relative(copy.home, path)).filter((path) => !path.startsWith(".."));
    if (read.length === 0) return undefined;
    const fresh = this.#start(this.disk.copy({ isEmpty: true }));
    // A program may read its old log or its statistics, without sending any of it.
    if (again.sent === fresh.sent) return undefined;
    // A pid, a lock and default settings are the same after every start. A count of the starts is not.
    const path = read.find((one) => differs(one, present, this.#afterInit) || differs(one, again.files, fresh.files));
    return path && basename(path);
  }

  /** Returns the files as they are after `init`, and what the copy has sent in answer to all input. */
  #start(disk: GuestDisk): { readonly files: Files; readonly sent: string } {
    const clock = new EventQueue();
    let sent = "";
    const hooks = { onOutput: (text: string) => void (sent += text), onError: () => undefined, onEnd: () => undefined };
    const guest = startGuest({ program: this.program, disk, clock, random: createRandom(0, "probe"), ...hooks });
    const give = (text: string, atNs: number): void => {
      const untilNs = atNs + phase.durationNs;
      clock.at(atNs, () => guest.input(text));
      for (let left = phase.maxEvents; left > 0 && (clock.nextNs ?? Infinity) < untilNs; left -= 1) clock.step();
    };
    give(this.#inputs[0] ?? "", 0);
    const files = disk.files();
    // Some programs read a file only when a request needs it.
    give(this.#inputs.slice(1).join(""), phase.durationNs);
    guest.kill();
    // Work on the disk takes time, so the times in the messages differ in any case.
    return { files, sent: sent.replaceAll(/\d{12,}(?:\.\d+)?/g, "") };
  }
}

const differs = (path: string, one: Files, other: Files): boolean =>
  one.get(path)?.toString("latin1") !== other.get(path)?.toString("latin1");
