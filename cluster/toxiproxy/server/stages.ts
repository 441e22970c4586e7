// The "toxics" of the built-in server, the faults that a proxy can apply, each as a stage (stage.ts). They behave as
// those of Toxiproxy 2.13 do, according to its source code and to measurements. Comments mark the differences.
import { DelayingStage, Stage, type Chunk, type StageHost } from "./stage.js";

type Attributes = Readonly<Record<string, number>>;

/** Returns a random whole number from `-max` up to, but not including, `max`. */
const randomOffset = (max: number): number => (max > 0 ? Math.floor(Math.random() * 2 * max) - max : 0);

/** Delays each chunk by latency ± jitter ms from its arrival, and keeps the order. */
class LatencyStage extends DelayingStage {
  /** The delay that was drawn for the head, the chunk that leaves next. */
  private headDelayMs: number | null = null;

  protected split(chunk: Chunk): readonly Chunk[] {
    return [chunk];
  }

  protected dueAt(head: Chunk): number {
    this.headDelayMs ??= this.attribute("latency") + randomOffset(this.attribute("jitter"));
    return head.arrivedAtMs + this.headDelayMs;
  }

  protected leaving(head: Chunk, dueAtMs: number): Chunk {
    this.headDelayMs = null;
    return { bytes: head.bytes, arrivedAtMs: Math.max(head.arrivedAtMs, dueAtMs) };
  }
}

/**
 * Passes at most `rate` kilobytes (of 1000 bytes) a second, in pieces that take at most 100 ms each.
 * A rate of 0 holds everything, whereas Toxiproxy then passes everything. Minos never asks for it.
 */
class BandwidthStage extends DelayingStage {
  /** The time at which the previous piece was due. The time that the next piece takes begins no earlier than this. */
  private freeAtMs = 0;
  /** The time at which the head, the piece that leaves next, is due. Null until that has been computed. */
  private headDueAtMs: number | null = null;

  protected split(chunk: Chunk): readonly Chunk[] {
    // A kilobyte per second is one byte per millisecond, so this many bytes take 100 ms.
    const maxPieceBytes = this.attribute("rate") * 100;
    if (maxPieceBytes <= 0 || chunk.bytes.length <= maxPieceBytes) return [chunk];

    const parts: Chunk[] = [];
    for (let from = 0; from < chunk.bytes.length; from += maxPieceBytes)
      parts.push({ bytes: chunk.bytes.subarray(from, from + maxPieceBytes), arrivedAtMs: chunk.arrivedAtMs });
    return parts;
  }

  protected dueAt(head: Chunk, now: number): number {
    const rateKbPerS = this.attribute("rate");
    if (rateKbPerS <= 0) return Infinity;
    // Kilobytes per second are bytes per millisecond.
    this.headDueAtMs ??= Math.max(this.freeAtMs, now) + head.bytes.length / rateKbPerS;
    return this.headDueAtMs;
  }

  protected leaving(head: Chunk, dueAtMs: number): Chunk {
    this.freeAtMs = dueAtMs;
    this.headDueAtMs = null;
    return head;
  }
}

/** Cuts chunks into pieces of about `average_size` bytes with `delay` µs after each. */
class SlicerStage extends DelayingStage {
  /** The time at which the next piece may leave. */
  private freeAtMs = 0;

  protected split(chunk: Chunk): readonly Chunk[] {
    const averageBytes = this.attribute("average_size");
    const variationBytes = this.attribute("size_variation");
    // Toxiproxy refuses a size of 0. This stage then slices nothing.
    if (averageBytes <= 0) return [chunk];

    const parts: Chunk[] = [];
    /** Halves a range, at a point that varies at random, until the pieces are small enough. */
    const cut = (from: number, to: number): void => {
      const middle = from + Math.floor((to - from) / 2) + randomOffset(variationBytes);
      if (to - from - averageBytes <= variationBytes || middle <= from || middle >= to) {
        parts.push({ bytes: chunk.bytes.subarray(from, to), arrivedAtMs: chunk.arrivedAtMs });
        return;
      }
      cut(from, middle);
      cut(middle, to);
    };
    cut(0, chunk.bytes.length);
    return parts;
  }

  protected dueAt(): number {
    return this.freeAtMs;
  }

  protected leaving(head: Chunk): Chunk {
    // Timers have a resolution of 1 ms, so a piece often leaves a little late. If it is less than 2 ms late, the next
    // delay counts from when this piece was due, so that short delays keep their average rate. Otherwise the stream has
    // been idle, and the delay counts from now.
    const now = performance.now();
    this.freeAtMs = (now - this.freeAtMs < 2 ? this.freeAtMs : now) + this.attribute("delay") / 1000;
    return head;
  }
}

/** Lets bytes through and delays the end by `delay` ms. */
class SlowCloseStage extends Stage {
  private endHeldSinceMs: number | null = null;

  protected override onEnd(): void {
    this.endHeldSinceMs ??= performance.now();
    const remainingMs = this.endHeldSinceMs + this.attribute("delay") - performance.now();
    if (remainingMs <= 0) this.finish();
    else this.setTimer(remainingMs, () => this.onEnd());
  }

  override release(): void {
    if (this.endHeldSinceMs !== null) this.finish();
  }
}

/**
 * Discards all bytes. Ends the stream when the toxic is removed, or after `timeout` ms without bytes if that is not 0.
 */
class TimeoutStage extends Stage {
  constructor(host: StageHost, attributes: Attributes) {
    super(host, attributes);
    // This starts the timer.
    this.onChunk();
  }

  protected override onChunk(): void {
    if (this.attribute("timeout") > 0) this.setTimer(this.attribute("timeout"), () => this.finish());
  }

  override release(): void {
    this.finish();
  }
}

/**
 * Discards all bytes, and ends the stream `timeout` ms after its first bytes or its end. The proxy then closes the
 * connection with a TCP reset, if the connection was opened while this toxic existed (proxy.ts).
 */
class ResetPeerStage extends Stage {
  private triggered = false;

  protected override onChunk(): void {
    this.onEnd();
  }

  protected override onEnd(): void {
    if (this.triggered) return;
    this.triggered = true;
    if (this.attribute("timeout") <= 0) this.finish();
    else this.setTimer(this.attribute("timeout"), () => this.finish());
  }

  /** Ends the stream at once if the timer has been started. Toxiproxy differs: its API hangs until the timer fires. */
  override release(): void {
    if (this.triggered) this.finish();
  }
}

/** Ends the stream once `bytes` bytes went through. */
class LimitDataStage extends Stage {
  private passedBytes = 0;

  protected override onChunk(chunk: Chunk): void {
    const remainingBytes = Math.max(0, this.attribute("bytes") - this.passedBytes);
    const bytes = remainingBytes < chunk.bytes.length ? chunk.bytes.subarray(0, remainingBytes) : chunk.bytes;
    this.passedBytes += bytes.length;
    if (bytes.length > 0) this.next.push({ bytes, arrivedAtMs: chunk.arrivedAtMs });
    if (this.passedBytes >= this.attribute("bytes")) this.finish();
  }
}

export interface ToxicType {
  /** Attribute names, in the order in which the API shows them. */
  readonly attributes: readonly string[];
  readonly stage: new (host: StageHost, attributes: Attributes) => Stage;
}

/** Every toxic type that the API knows. */
export const toxicTypes: ReadonlyMap<string, ToxicType> = new Map<string, ToxicType>([
  ["latency", { attributes: ["latency", "jitter"], stage: LatencyStage }],
  ["bandwidth", { attributes: ["rate"], stage: BandwidthStage }],
  ["slow_close", { attributes: ["delay"], stage: SlowCloseStage }],
  ["timeout", { attributes: ["timeout"], stage: TimeoutStage }],
  ["reset_peer", { attributes: ["timeout"], stage: ResetPeerStage }],
  ["slicer", { attributes: ["average_size", "size_variation", "delay"], stage: SlicerStage }],
  ["limit_data", { attributes: ["bytes"], stage: LimitDataStage }],
  // Toxiproxy lacks this toxic. Its stage passes everything, because it acts behind all stages (late-bytes.ts).
  ["late", { attributes: ["collect"], stage: Stage }],
]);
