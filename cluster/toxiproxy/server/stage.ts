// A stage applies one "toxic", Toxiproxy's word for a fault such as a delay, to one direction of a connection. The
// stages of a direction form a chain from the source socket to the destination (pipe.ts), in which each pushes chunks
// of bytes to the next. Only their timers are asynchronous, so a toxic can be added or removed between any two chunks
// without waiting. This file has the base classes, and stages.ts has a subclass for each kind of toxic.

export interface Chunk {
  readonly bytes: Buffer;
  /**
   * When the chunk arrived, by `performance.now()`. A stage that adds latency sets this to the end of its delay, so
   * that the delays of several stages add up.
   */
  readonly arrivedAtMs: number;
}

/** Something that takes a stream of chunks: a stage, or the destination. */
export interface Sink {
  push(chunk: Chunk): void;
  /** Signals that no more bytes follow. */
  end(): void;
}

/** The pipe to which a stage belongs. It must know how many bytes its stages hold, to limit their memory. */
export interface StageHost {
  /** Reports that the stage holds this many more bytes, or fewer if the number is negative. */
  held(bytes: number): void;
}

/** The successor of a stage that is not yet linked into a chain. */
const nowhere: Sink = { push: () => undefined, end: () => undefined };

/** Passes everything on. Each toxic overrides what it changes. */
export class Stage implements Sink {
  next: Sink = nowhere;
  /** Whether this stage has ended the stream for its successor. */
  protected finished = false;
  /**
   * Whether the previous stage, or the source, has ended the stream. This stage then ignores all further chunks. Such
   * chunks can come if an earlier stage has ended the stream and its toxic is then removed, while the source still
   * sends.
   */
  private hasInputEnded = false;
  private timer: NodeJS.Timeout | null = null;

  constructor(
    protected readonly host: StageHost,
    private readonly attributes: Readonly<Record<string, number>>,
  ) {}

  /** Returns an attribute of the toxic. */
  protected attribute(name: string): number {
    return this.attributes[name] ?? 0;
  }

  push(chunk: Chunk): void {
    if (!this.finished && !this.hasInputEnded) this.onChunk(chunk);
  }

  end(): void {
    if (this.finished) return;
    this.hasInputEnded = true;
    this.onEnd();
  }

  protected onChunk(chunk: Chunk): void {
    this.next.push(chunk);
  }

  protected onEnd(): void {
    this.finish();
  }

  /** Called when the toxic is removed. The stage must pass on all that it holds at once, and is not used afterwards. */
  release(): void {}

  /** Called when the connection is gone. The stage must discard all that it holds. */
  abandon(): void {
    this.finished = true;
    this.cancelTimer();
  }

  /** Ends the stream for the next stage. */
  protected finish(): void {
    if (this.finished) return;
    this.finished = true;
    this.cancelTimer();
    this.next.end();
  }

  /** Sets or replaces the stage's only timer. */
  protected setTimer(delayMs: number, run: () => void): void {
    this.cancelTimer();
    const fire = (): void => {
      this.timer = null;
      run();
    };
    this.timer = setTimeout(fire, Math.min(Math.max(0, Math.ceil(delayMs)), timerMaxMs));
  }

  protected get timerIsSet(): boolean {
    return this.timer !== null;
  }

  protected cancelTimer(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
  }
}

/** The longest delay of a timer. Node.js fires a longer one at once. */
const timerMaxMs = 2 ** 31 - 1;

/**
 * A piece that is due within this time leaves at once, a little early. Timers have a resolution of 1 ms, so with a
 * timer the piece would be late by more than that.
 */
const earlyToleranceMs = 0.5;

/**
 * A stage that queues chunks, and passes them on later, in their order. When a chunk reaches the front of the queue, it
 * may be split into pieces. The "head" is the piece that leaves next.
 */
export abstract class DelayingStage extends Stage {
  private readonly queue: Chunk[] = [];
  /** The remaining pieces of the front chunk. They are in reverse order, so that the head is the last. */
  private pieces: Chunk[] = [];
  /** Whether the end of the stream waits behind the queued chunks. */
  private endHeld = false;

  /** Returns when the head may leave, by `performance.now()`. Infinity holds it until the toxic is removed. */
  protected abstract dueAt(head: Chunk, now: number): number;
  /** Called when the head leaves. Returns the chunk for the next stage. */
  protected abstract leaving(head: Chunk, dueAtMs: number): Chunk;
  /** Splits a chunk into pieces when it reaches the front of the queue. */
  protected abstract split(chunk: Chunk): readonly Chunk[];

  protected override onChunk(chunk: Chunk): void {
    this.queue.push(chunk);
    this.host.held(chunk.bytes.length);
    if (!this.timerIsSet) this.run();
  }

  protected override onEnd(): void {
    this.endHeld = true;
    if (this.queue.length === 0 && this.pieces.length === 0) this.finish();
  }

  private head(): Chunk | undefined {
    if (this.pieces.length === 0) {
      const front = this.queue.shift();
      if (front !== undefined) this.pieces = this.split(front).toReversed();
    }
    return this.pieces.at(-1);
  }

  /** Passes on all pieces that are due, and sets the timer for the first one that is not. */
  private run(): void {
    for (;;) {
      const head = this.head();
      if (head === undefined) break;

      const now = performance.now();
      const dueAtMs = this.dueAt(head, now);
      if (dueAtMs > now + earlyToleranceMs) {
        if (dueAtMs !== Infinity) this.setTimer(dueAtMs - now, () => this.run());
        return;
      }

      this.pieces.pop();
      this.next.push(this.leaving(head, dueAtMs));
      this.host.held(-head.bytes.length);
      if (this.finished) return;
    }
    if (this.endHeld) this.finish();
  }

  /** Empties the stage, and returns all that it held, in order. */
  private takeAll(): readonly Chunk[] {
    return [...this.pieces.splice(0).reverse(), ...this.queue.splice(0)];
  }

  override release(): void {
    this.cancelTimer();
    for (const chunk of this.takeAll()) {
      this.next.push(chunk);
      this.host.held(-chunk.bytes.length);
    }
    if (this.endHeld) this.finish();
  }

  override abandon(): void {
    super.abandon();
    for (const chunk of this.takeAll()) this.host.held(-chunk.bytes.length);
  }
}
