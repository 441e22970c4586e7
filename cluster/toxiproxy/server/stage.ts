// A stage applies one toxic to one direction of a connection. The stages of a pipe form a chain from the source to the
// destination, in which each pushes chunks of bytes to the next. Only their timers are asynchronous, so a toxic can be
// added or removed between any two chunks without waiting. This file has the base classes, and stages.ts the toxics.

export interface Chunk {
  readonly bytes: Buffer;
  /** The arrival time by `performance.now()`. A latency stage advances it for later stages. */
  readonly arrivedAtMs: number;
}

/** Something that takes a stream of chunks: a stage, or the destination. */
export interface Sink {
  push(chunk: Chunk): void;
  /** Signals that no more bytes follow. */
  end(): void;
}

/** What a stage may ask of the stream it works on. */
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
  /** Whether the stream has ended before this stage. That stays true even if the stage that ended it is removed. */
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

/** Node.js fires a longer timer at once, so a longer wait needs several timers. */
const timerMaxMs = 2 ** 31 - 1;

/**
 * A stage that passes chunks on later, in their order. A chunk may be split into pieces, and the next is the "head".
 */
export abstract class DelayingStage extends Stage {
  private readonly queue: Chunk[] = [];
  /** The remaining pieces of the front chunk, in reverse order. */
  private pieces: Chunk[] = [];
  /** Whether the end of the stream waits behind the queued chunks. */
  private endHeld = false;

  /** Returns the time, by `performance.now()`, at which the head may leave. Infinity holds it until the toxic goes. */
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

  /** Hands on all that is due and sets the timer for what is not. */
  private run(): void {
    for (;;) {
      const head = this.head();
      if (head === undefined) break;

      const now = performance.now();
      const dueAtMs = this.dueAt(head, now);
      // Half a millisecond early is nearer than the next tick of a timer.
      if (dueAtMs > now + 0.5) {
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
