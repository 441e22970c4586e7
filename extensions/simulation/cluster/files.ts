// A folder of files in virtual time, on which a system's real storage code runs (see `disk.ts`). `MemoryFiles` keeps
// the bytes, and knows which of them a power cut would lose. This class adds what else a real disk does: a write may
// take only some of its bytes, and a sync takes time and may fail.
import { MemoryFiles } from "./memory-files.js";
import type { Files, SlowCall } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { WorldSettings } from "./settings.js";

/** The disk below the files, which injects the faults and keeps the time. */
export interface Device {
  /** Throws if the disk is full. */
  beforeWrite(): void;
  /** Called when a sync of a file that is new or has grown begins. */
  newFile(): void;
  /** Calls `end` after the time of a sync and `extraNs`, unless the node crashes first. */
  sync(extraNs: number, end: (error: Error | null) => void): void;
}

export class SimulatedFiles extends MemoryFiles implements Files {
  constructor(
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly device: Device,
  ) {
    super();
  }

  override write(name: string, bytes: Uint8Array, position: number): number {
    this.device.beforeWrite();
    const isShort = bytes.length > 1 && this.random.chance(this.settings.shortWriteChance);
    return super.write(name, isShort ? bytes.subarray(0, this.random.integer(1, bytes.length - 1)) : bytes, position);
  }

  /**
   * Runs a sync or an unlink in the background. A call that changes names or sizes takes longer, because it also waits
   * for the file system's journal.
   */
  later(call: SlowCall, done: (error: Error | null) => void): void {
    // The name "." stands for the folder itself.
    const isFileSync = call.call === "fdatasync" && call.name !== ".";
    const changesOnlyData = isFileSync && !this.hasGrown(call.name);
    if (isFileSync && !changesOnlyData) this.device.newFile();

    // `begin` notes what the call covers at this moment. `finishCall` puts that into effect if the call succeeds.
    const finishCall = this.begin(call);
    const journalNs = changesOnlyData ? 0 : this.settings.journalNs * this.random.unit();
    this.device.sync(journalNs, (error) => {
      finishCall(error === null);
      done(error);
    });
  }
}
