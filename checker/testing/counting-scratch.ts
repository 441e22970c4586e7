// Scratch memory that counts what it lends. Needless work shows only in memory use.
import { Scratch } from "../common/scratch.js";

export class CountingScratch extends Scratch {
  numbers = 0;

  override int32(length: number): Int32Array {
    this.numbers += length;
    return super.int32(length);
  }

  override float64(length: number): Float64Array {
    this.numbers += length;
    return super.float64(length);
  }

  override uint8(length: number): Uint8Array {
    this.numbers += length;
    return super.uint8(length);
  }
}
