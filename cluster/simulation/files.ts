// A folder of files in virtual time, for a system that brings its real storage code. Writes may be
// short, syncs take time and may fail, and a crash may come between any two of them.
import { MemoryFiles, type Files, type SlowCall } from "../index.js";
import type { Random } from "../../common/index.js";
import type { WorldSettings } from "./settings.js";

/** What the disk below the files decides. */
export interface Device {
  /** Throws if the disk is full. */
  beforeWrite(): void;
  /** A sync of a file that has grown begins. */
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

  later(call: SlowCall, done: (error: Error | null) => void): void {
    const isOfFile = call.call === "fdatasync" && call.name !== ".";
    const isInPlace = isOfFile && !this.hasGrown(call.name);
    if (isOfFile && !isInPlace) this.device.newFile();
    const end = this.begin(call);
    this.device.sync(isInPlace ? 0 : this.settings.journalNs * this.random.unit(), (error) => {
      end(error === null);
      done(error);
    });
  }
}
