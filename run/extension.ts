// The members of an extension that `run/` reads.
import type { Observe } from "./execute/observer.js";

export interface RunExtension {
  /**
   * Creates the extension's part in one run, before the boot (execute/observer.ts). It must return null for each run
   * that does not use the extension.
   */
  readonly observe?: Observe;
}
