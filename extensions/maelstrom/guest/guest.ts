// Starts one "incarnation" of a "guest": one life, from start to exit or kill, of a program that runs inside of Minos
// in virtual time. This file puts the parts together: a realm, an event loop, a `process`, open files and a module
// system. The caller gets a handle to control the guest. A "turn" is one callback of the guest, with the ticks and
// promises that follow from it (incarnation/turn.ts).
import type { Random } from "../../../common/index.js";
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
  /** Random numbers for this incarnation alone. */
  readonly random: Random;
  readonly clock: GuestClock;
  /**
   * Receives each piece of standard output. The call may come during the guest's turn, when any promise would run as
   * the guest's. So the listener must plan an event on the clock, and must not resolve a promise.
   */
  readonly onOutput: (text: string) => void;
  /** Receives each piece of standard error, under the same rule. */
  readonly onError: (text: string) => void;
  /** Is called, in an event of its own, when the incarnation has ended by itself. */
  readonly onEnd: (end: GuestEnd) => void;
}

export interface Guest {
  /** The size of the input that the program has not read yet. */
  unreadBytes(): number;
  /** Writes to standard input. The guest takes its turn at once, so call this from an event of the clock. */
  input(text: string): void;
  pause(): void;
  resume(): void;
  /** Sends a signal that a program can handle, and that otherwise ends it. */
  signal(signal: NodeJS.Signals): void;
  /** Ends the incarnation without `onEnd`. Call this after a run too, so that the next run can use the realm again. */
  kill(): void;
  /**
   * Kills the incarnation just before a later "step": a system call that changes its disk (files/open-files.ts). The
   * first `skips` steps still pass. The kill may come in the middle of a function such as `writeFileSync`. `onKilled`
   * is called during the guest's turn, so the rule of `onOutput` holds for it too.
   */
  killAtStep(skips: number, onKilled: () => void): void;
}

const maxPooledRealms = 32;
/** The realms of ended incarnations that are fit to be used again. */
const pooledRealms: Realm[] = [];

function recycle(realm: Realm): void {
  if (pooledRealms.length < maxPooledRealms && realm.reset()) pooledRealms.push(realm);
}

/**
 * Throws if the clock runs inside of a promise's callback. There `drain` cannot run promises, so those of a guest would
 * run only after its turn.
 */
function checkDraining(): void {
  let hasRun = false;
  void Promise.resolve().then(() => {
    hasRun = true;
  });
  drain();
  if (!hasRun)
    throw new Error("Minos tried to advance the clock of a simulated program from inside a promise callback");
}

function createIncarnation(options: GuestOptions): Incarnation {
  const { program, disk, random, clock, onEnd } = options;
  const realm = pooledRealms.pop() ?? createRealm();
  const loop = new EventLoop(clock, random.fork("loop"), {
    turn: (run) => takeTurn(incarnation, run),
    onIdle: () => incarnation.process.exitIfIdle(),
    onOver: () => recycle(realm),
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
      if (module === undefined) {
        module = createBuiltin(name);
        builtins.set(name, module);
      }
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

  // The input that waits because the guest is paused or busy.
  let heldBytes = 0;
  return {
    unreadBytes: () => heldBytes + process.stdin.readableLength,
    input(text) {
      heldBytes += text.length;
      loop.runNow(() => {
        heldBytes -= text.length;
        process.stdin.arrive(text);
      });
    },
    pause: () => loop.pause(),
    resume: () => loop.resume(),
    signal: (signal) => process.signal(signal),
    kill: () => loop.kill(),
    killAtStep(skips, onKilled) {
      let skipsLeft = skips;
      files.onStep = () => {
        skipsLeft -= 1;
        if (skipsLeft >= 0) return;

        loop.kill();
        onKilled();
        // The error only unwinds the guest's stack, so that the system call does not happen.
        throw new Error("the process has ended");
      };
    },
  };
}
