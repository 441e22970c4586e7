// The toxics, as read from and measured on Toxiproxy 2.12. Comments mark the differences.
import { DelayingStage, Stage, type Chunk, type StageHost } from "./stage.js";

type Attributes = Readonly<Record<string, number>>;

/** A whole number between -most and most. */
const vary = (max: number): number => (max > 0 ? Math.floor(Math.random() * 2 * max) - max : 0);

/** Delays each chunk by latency ± jitter ms from its arrival, and keeps the order. */
class LatencyStage extends DelayingStage {
  /** The delay drawn for the chunk at the head. */
  private headDelayMs: number | null = null;

  protected split(chunk: Chunk): readonly Chunk[] {
    return [chunk];
  }

  protected dueAt(head: Chunk): number {
    this.headDelayMs ??= this.value("latency") + vary(this.value("jitter"));
    return head.at + this.headDelayMs;
  }

  protected leaving(head: Chunk, dueAtMs: number): Chunk {
    this.headDelayMs = null;
    return { bytes: head.bytes, at: Math.max(head.at, dueAtMs) };
  }
}

/**
 * At most `rate` kilobytes (1000 bytes) a second, in pieces of at most 100 ms; rate 0 holds
 * everything.
 */
class BandwidthStage extends DelayingStage {
  /** When the line is free again. */
  private freeAtMs = 0;
  private headDueAtMs: number | null = null;

  protected split(chunk: Chunk): readonly Chunk[] {
    const max = this.value("rate") * 100;
    if (max <= 0 || chunk.bytes.length <= max) return [chunk];
    const parts: Chunk[] = [];
    for (let from = 0; from < chunk.bytes.length; from += max)
      parts.push({ bytes: chunk.bytes.subarray(from, from + max), at: chunk.at });
    return parts;
  }

  protected dueAt(head: Chunk, now: number): number {
    const rateKbPerS = this.value("rate");
    if (rateKbPerS <= 0) return Infinity;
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
  private freeAtMs = 0;

  protected split(chunk: Chunk): readonly Chunk[] {
    const averageBytes = this.value("average_size");
    const variationBytes = this.value("size_variation");
    // Toxiproxy recurses without end on a size of 0; here it slices nothing.
    if (averageBytes <= 0) return [chunk];
    const parts: Chunk[] = [];
    const cut = (from: number, to: number): void => {
      const middle = from + Math.floor((to - from) / 2) + vary(variationBytes);
      if (to - from - averageBytes <= variationBytes || middle <= from || middle >= to) {
        parts.push({ bytes: chunk.bytes.subarray(from, to), at: chunk.at });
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
    // Timers have a resolution of 1 ms. For shorter delays, count from when this piece was due.
    const now = performance.now();
    this.freeAtMs = (now - this.freeAtMs < 2 ? this.freeAtMs : now) + this.value("delay") / 1000;
    return head;
  }
}

/** Lets bytes through and delays the end by `delay` ms. */
class SlowCloseStage extends Stage {
  private endHeldSinceMs: number | null = null;

  protected override takeEnd(): void {
    this.endHeldSinceMs ??= performance.now();
    const left = this.endHeldSinceMs + this.value("delay") - performance.now();
    if (left <= 0) this.finish();
    else this.setTimer(left, () => this.takeEnd());
  }

  override release(): void {
    if (this.endHeldSinceMs !== null) this.finish();
  }
}

/** Discards all bytes. Ends the stream on removal, or after `timeout` idle ms if that is not 0. */
class TimeoutStage extends Stage {
  constructor(host: StageHost, attributes: Attributes) {
    super(host, attributes);
    this.take();
  }

  protected override take(): void {
    if (this.value("timeout") > 0) this.setTimer(this.value("timeout"), () => this.finish());
  }

  override release(): void {
    this.finish();
  }
}

/** Ends the stream `timeout` ms after its first bytes or its end, with an RST if possible. */
class ResetPeerStage extends Stage {
  private triggered = false;

  protected override take(): void {
    this.takeEnd();
  }

  protected override takeEnd(): void {
    if (this.triggered) return;
    this.triggered = true;
    if (this.value("timeout") <= 0) this.finish();
    else this.setTimer(this.value("timeout"), () => this.finish());
  }

  /** Ends the stream, because bytes were lost. Toxiproxy's API hangs until the timer ends. */
  override release(): void {
    if (this.triggered) this.finish();
  }
}

/** Ends the stream once `bytes` bytes went through. */
class LimitDataStage extends Stage {
  private passedBytes = 0;

  protected override take(chunk: Chunk): void {
    const left = Math.max(0, this.value("bytes") - this.passedBytes);
    const bytes = left < chunk.bytes.length ? chunk.bytes.subarray(0, left) : chunk.bytes;
    this.passedBytes += bytes.length;
    if (bytes.length > 0) this.next.push({ bytes, at: chunk.at });
    if (this.passedBytes >= this.value("bytes")) this.finish();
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
]);
