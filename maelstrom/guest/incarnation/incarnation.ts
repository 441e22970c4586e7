import type { Random } from "../../../history/index.js";
import type { Modules } from "../code/modules.js";
import type { OpenFiles } from "../files/open-files.js";
import type { GuestProcess } from "../node/process.js";
import type { Timeout } from "../node/timers.js";
import type { EventLoop } from "./event-loop.js";
import type { Realm } from "./realm.js";

/** All that a guest owns from its start to its end. */
export interface Incarnation {
  readonly loop: EventLoop;
  readonly realm: Realm;
  readonly process: GuestProcess;
  readonly files: OpenFiles;
  readonly modules: Modules;
  /** Only the program draws from it. */
  readonly random: Random;
  /** The waiting timers that the program has turned into numbers. */
  readonly numberedTimers: Map<number, Timeout>;
  /** This incarnation's copy of a module of Node.js, by its name without `node:`. */
  builtin(name: string): object;
}
