// One incarnation of a program, from its start to its exit or its kill.
import type { Random } from "../../common/index.js";
import { Modules } from "./code/modules.js";
import type { GuestProgram } from "./code/program.js";
import type { GuestDisk } from "./files/disk.js";
import { OpenFiles } from "./files/open-files.js";
import { EventLoop, type GuestClock, type GuestEnd } from "./incarnation/event-loop.js";
import { drain, takeTurn, type Incarnation } from "./incarnation/turn.js";
import type { Realm } from "./incarnation/realm.js";
import { createBuiltin } from "./node/builtins.js";
import { createRealm } from "./node/globals.js";
import { GuestProcess } from "./node/process.js";

export interface GuestOptions {
  readonly program: GuestProgram;
  readonly disk: GuestDisk;
  /** A stream for this incarnation alone. */
  readonly random: Random;
  readonly clock: GuestClock;
  /** A piece of standard output. It comes during the guest's turn, so plan an event, and resolve no promise. */
  readonly onOutput: (text: string) => void;
  /** The same for standard error. */
  readonly onError: (text: string) => void;
  /** The incarnation has ended by itself. This comes in an event of its own. */
  readonly onEnd: (end: GuestEnd) => void;
}

export interface Guest {
  /** Input that the program has not read. */
  unreadBytes(): number;
  /** Writes to standard input. The guest takes its turn at once, so call this from an event of the clock. */
  input(text: string): void;
  pause(): void;
  resume(): void;
  /** Sends a signal that a program can handle, and that otherwise ends it. */
  signal(signal: NodeJS.Signals): void;
  /** Ends the incarnation without `onEnd`. Also call it after a run, because the next one then starts faster. */
  kill(): void;
  /**
   * Kills it just before a later system call on its disk, after `skips` of them have passed. That may be in the middle
   * of a function such as `writeFileSync`. `onKilled` comes during the guest's turn, as `onOutput` does.
   */
  killAtStep(skips: number, onKilled: () => void): void;
}

const maxPooledRealms = 32;
const pooledRealms: Realm[] = [];

/** Inside of a promise, a guest's promises would run after its turn. */
function checkDraining(): void {
  let hasRun = false;
  void Promise.resolve().then(() => (hasRun = true));
  drain();
  if (!hasRun) throw new Error("the clock of a simulated program must not run inside of a promise");
}

function createIncarnation(options: GuestOptions): Incarnation {
  const { program, disk, random, clock, onEnd } = options;
  const realm = pooledRealms.pop() ?? createRealm();
  const loop = new EventLoop(clock, random.fork("loop"), {
    turn: (run) => takeTurn(incarnation, run),
    onIdle: () => incarnation.process.exitIfIdle(),
    onOver: () => void (pooledRealms.length < maxPooledRealms && realm.reset() && pooledRealms.push(realm)),
    onEnd,
  });
  const builtins = new Map<string, object>();
  const incarnation: Incarnation = {
    loop,
    realm,
    random,
    process: new GuestProcess(loop, options),
    files: new OpenFiles(disk),
    modules: new Modules(program, realm),
    numberedTimers: new Map(),
    builtin(name) {
      let module = builtins.get(name);
      if (module === undefined) builtins.set(name, (module = createBuiltin(name)));
      return module;
    },
  };
  return incarnation;
}

/** Starts an incarnation. The program loads in an event at the clock's present time. */
export function startGuest(options: GuestOptions): Guest {
  const { clock } = options;
  const { loop, process, modules, files } = createIncarnation(options);
  clock.at(clock.nowNs, checkDraining);
  loop.request(0, () => modules.runMain());
  let heldBytes = 0;
  return {
    unreadBytes: () => heldBytes + process.stdin.readableLength,
    input(text) {
      heldBytes += text.length;
      loop.now(() => {
        heldBytes -= text.length;
        process.stdin.arrive(text);
      });
    },
    pause: () => loop.pause(),
    resume: () => loop.resume(),
    signal: (signal) => process.signal(signal),
    kill: () => loop.kill(),
    killAtStep(skips, onKilled) {
      let left = skips;
      files.onStep = () => {
        if (left-- > 0) return;
        loop.kill();
        onKilled();
        throw new Error("the process has ended");
      };
    },
  };
}
