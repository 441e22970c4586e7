// A pipe carries one direction of one connection, and counts its bytes:
//
//   source socket -> a stage for each toxic (stage.ts) -> destination socket
//
// A "toxic" is Toxiproxy's word for one fault, such as a delay. The pipe stops reading from the source while the stages
// hold too many bytes, or the destination does not keep up.
import type { Socket } from "node:net";
import type { Stream } from "../types.js";
import type { StreamCounters } from "./counters.js";
import { LateBytes, type LateCollector } from "./late-bytes.js";
import type { HeldBytes } from "./limits.js";
import { toxicTypes } from "./stages.js";
import type { Sink, Stage, StageHost } from "./stage.js";
import type { Wire } from "./wire.js";

/** A toxic as a proxy keeps it. */
export interface Toxic {
  readonly name: string;
  readonly type: string;
  readonly stream: Stream;
  /** The share of connections on which the toxic acts. Minos always asks for all. */
  readonly toxicity: 1;
  readonly attributes: Readonly<Record<string, number>>;
}

/** The source is paused when this many bytes wait for the destination's kernel. */
const maxDestinationBytes = 256 << 10;

export class Pipe implements StageHost {
  /** The stage of each toxic, in the order in which bytes pass them. */
  private readonly stages = new Map<Toxic, Stage>();
  private readonly source: Socket;
  private readonly destination: Socket;
  /** The start of the chain: the first stage, or `last` if there is no toxic. */
  private first: Sink;
  /** The end of the chain, which writes to the destination. */
  private readonly last: Sink;
  /** The bytes that the stages hold back. */
  private heldBytes = 0;
  /** The bytes that were offered and have not been delivered. They count as lost when the destination closes. */
  private missingBytes = 0;
  /** Whether the destination has closed. */
  private abandoned = false;
  private sourcePaused = false;
  /** Whether nothing more is written to the destination. */
  private ended = false;
  /** The bytes that a toxic `late` has taken last from this pipe. */
  private late: LateBytes | null = null;

  /**
   * `closeDestination` is called once, when the end of the stream leaves the last stage. It closes both directions of
   * the socket, because this server, like Toxiproxy, does not keep a connection half open. `collectorOf` returns the
   * toxic `late` that wants the next bytes, if there is one.
   */
  constructor(
    private readonly from: Wire,
    private readonly to: Wire,
    private readonly counters: StreamCounters,
    private readonly budget: HeldBytes,
    private readonly closeDestination: () => void,
    private readonly collectorOf: () => LateCollector | undefined,
  ) {
    this.source = from.socket;
    this.destination = to.socket;
    this.last = { push: (chunk) => this.write(chunk.bytes), end: () => this.finish() };
    this.first = this.last;
  }

  start(): void {
    this.from.onBytes = (bytes) => this.read(bytes);
    this.source.on("end", () => this.first.end());
    this.source.on("close", () => this.first.end());
    this.destination.on("drain", () => this.maybeResume());
    this.destination.on("close", () => this.abandon());
  }

  private read(bytes: Buffer): void {
    this.counters.offeredBytes += bytes.length;
    if (this.abandoned) this.counters.lostBytes += bytes.length;
    else this.missingBytes += bytes.length;

    // A stage may keep the bytes, so it gets a copy of the shared read buffer.
    if (this.first === this.last) this.write(bytes);
    else this.first.push({ bytes: Buffer.from(bytes), arrivedAtMs: performance.now() });

    if (this.sourcePaused || this.ended) return;
    if (this.destinationIsFull() || this.budget.isFull(this.heldBytes)) {
      this.sourcePaused = true;
      this.source.pause();
    }
  }

  private write(bytes: Buffer): void {
    if (this.ended || this.destination.destroyed) return;

    const late = this.late?.isHolding === true ? this.late : this.beginToHold();
    if (late !== null) {
      // Other faults are confirmed by the bytes that wait on their links, and these must not count among them.
      this.missingBytes -= bytes.length;
      this.counters.lostBytes += bytes.length;
      return late.add(bytes);
    }

    const writtenBytes = this.to.writeNow(bytes);
    this.delivered(writtenBytes);
    if (writtenBytes === bytes.length) return;

    const rest = Buffer.from(bytes.subarray(writtenBytes));
    this.destination.write(rest, (error) => {
      if (error === undefined || error === null) this.delivered(rest.length);
    });
  }

  private beginToHold(): LateBytes | null {
    const collector = this.collectorOf();
    if (collector === undefined) return null;

    this.late = new LateBytes(this.source, this.destination, this.counters, this);
    collector.add(this.late);
    return this.late;
  }

  private delivered(bytes: number): void {
    this.counters.deliveredBytes += bytes;
    this.missingBytes -= bytes;
  }

  private finish(): void {
    if (this.ended) return;
    this.ended = true;
    if (this.late?.isHolding === true) this.late.afterDelivery = this.closeDestination;
    else this.closeDestination();
    this.resume();
  }

  /** Discards held bytes, and all that still arrive, because the destination is gone. */
  private abandon(): void {
    this.ended = true;
    this.abandoned = true;
    this.counters.lostBytes += this.missingBytes;
    for (const stage of this.stages.values()) stage.abandon();
    this.stages.clear();
    this.first = this.last;
    this.resume();
  }

  /** Counts that a stage holds this many more bytes, or fewer if the number is negative. */
  held(bytes: number): void {
    this.heldBytes += bytes;
    this.budget.total += bytes;
    if (bytes < 0) this.maybeResume();
  }

  /**
   * Whether so many bytes wait for the destination that the source must pause. The socket's own high-water mark of
   * 16 KiB is too low for this, because a single chunk may exceed it.
   */
  private destinationIsFull(): boolean {
    return this.destination.writableLength >= maxDestinationBytes;
  }

  private maybeResume(): void {
    if (this.sourcePaused && !this.destinationIsFull() && this.budget.hasRoom(this.heldBytes)) this.resume();
  }

  private resume(): void {
    if (!this.sourcePaused) return;
    this.sourcePaused = false;
    this.source.resume();
  }

  /** Appends the toxic to the chain. */
  addToxic(toxic: Toxic): void {
    const type = toxicTypes.get(toxic.type);
    if (this.ended || type === undefined) return;
    this.stages.set(toxic, new type.stage(this, toxic.attributes));
    this.relink();
  }

  removeToxic(toxic: Toxic): void {
    const stage = this.stages.get(toxic);
    if (!this.stages.delete(toxic)) return;
    // The stage must pass on its bytes before the chain changes, so that they keep their order.
    stage?.release();
    this.relink();
  }

  /** Chains the stages together in their order, between `first` and `last`. */
  private relink(): void {
    let next: Sink = this.last;
    for (const stage of [...this.stages.values()].reverse()) {
      stage.next = next;
      next = stage;
    }
    this.first = next;
  }
}
