// Keeps the load from overwriting a value that a restarted node cannot read.
//
// A node that has lost a value in a crash may answer its reads with an error, such as "checksum mismatch". Within
// moments the load would write that key again, and so repair it. The history would then show only a few errors, just
// like that of a node whose cache is still warming up. So after a restart, a write through that node is preceded by a
// read of its key, until the node has answered one:
//
//   planned     put k1          put k2            put k2
//   sent        get k1, put k1  get k2 (error)    get k2 (error)    …
//
// If the read fails, the write is not sent. A node that only warms up gets its writes again as soon as it answers. A
// lost value stays unreadable until the final reads, where checker/recovery/unreadable.ts finds it.
//
// The other nodes go on writing while one restarts, because catching up under load is worth testing. They leave a key
// alone only once the restarted node has refused to read it although it serves other requests.
import { canonical, isRefusedCas } from "../../checker/index.js";
import type { Serving } from "../../cluster/index.js";
import type { CompleteEvent, HistoryEvent, InvokeEvent } from "../../history/index.js";
import { damagesDisks } from "../../nemesis/index.js";
import { getOf, type Generator, type GeneratorContext, type GeneratorStep } from "../../workloads/index.js";
import type { GeneratorUpdate, PlannedOperation } from "../../workloads/index.js";
import { servingIn } from "../prepare/prepare.js";
import type { RunningWorkload } from "../prepare/sharing.js";
import type { Observer, RunContext } from "./observer.js";
import { listOption } from "./listed-load.js";

/** With other functions, Minos does not know whether a read of a written key must succeed. A key may be deleted. */
const registerFunctions = ["get", "put", "cas"];

const isOfRegisters = ({ workload: { functions, hasOwnFunctions } }: RunningWorkload): boolean =>
  hasOwnFunctions !== true && functions.includes("get") && functions.every((name) => registerFunctions.includes(name));

/** Makes the load read before it writes, if the test can have such a load. */
export function readBeforeWrites({ test, recording }: RunContext): Observer | null {
  const { system, on, workload, plan } = test;
  // Further reads would alter a simulation, a run whose system wraps the driver, and a load that follows a script.
  const followsScript = workload.requirements !== undefined || listOption in plan.workload.options;
  if (on.isVirtual === true || system.wrapDriver !== undefined || followsScript) return null;
  if (system.guaranteesRecovery === false) return null;

  return {
    wrapLoad(inner, { workloads }) {
      const ofRegisters = workloads.filter(isOfRegisters);
      if (ofRegisters.length === 0) return inner;

      const load = new ReadBeforeWrite(inner, servingIn(test));
      recording.subscribe((event) => {
        // The keys of other workloads never count as written, so their operations pass unchanged.
        if (event.type !== "invoke" || ofRegisters.some((part) => part.ownsKey(event.key))) load.see(event);
      });
      return load;
    },
  };
}

/** Stands for all servers, where a restarted node has no clients of its own, or need not answer them. */
const anyServer = null;
type Reader = string | typeof anyServer;

/** What a reader still has to show since its latest restart. The keys are canonical texts. */
interface Restarted {
  /** The keys with an acknowledged write that the reader has not read since. */
  readonly unread: Set<string>;
  /** The unread keys that the reader has refused while it was serving. No node gets a write of these. */
  readonly refused: Set<string>;
  /**
   * One unread key that is written all the same. Its writes test the node's start, and they show that a node serves
   * even if it has lost all its values.
   */
  readonly spareKey: string | undefined;
}

export class ReadBeforeWrite implements Generator {
  /** The keys that have an acknowledged write, with the most recently written one last. */
  readonly #written = new Set<string>();
  readonly #restarted = new Map<Reader, Restarted>();
  /** The readers that have ever answered a read. Any other has a client or a set-up that does not work. */
  readonly #provenReaders = new Set<Reader>();
  /** The nodes whose latest operation succeeded. */
  readonly #serving = new Set<string | null>();
  /** The nodes whose disks a fault has damaged. Such a node may refuse reads for good. */
  readonly #damaged = new Set<string>();
  /** The open call of each process. */
  readonly #calls = new Map<number, InvokeEvent>();
  /** For each thread that reads first, the write that waits for the answer. */
  readonly #postponed = new Map<number, PlannedOperation>();
  /** The postponed writes whose reads have succeeded. */
  readonly #due: PlannedOperation[] = [];

  constructor(
    private readonly load: Generator,
    private readonly serving: Serving,
  ) {}

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "invoke") this.#calls.set(event.process, event);
    else if (event.type === "ok" || event.type === "fail" || event.type === "info") this.#completed(event);
    else if (event.type === "node" && event.what === "started") this.#started(event.node);
    else if (event.type === "fault" && damagesDisks(event.kind)) {
      for (const node of event.targets) {
        this.#damaged.add(node);
        this.#restarted.delete(this.#readerOf(node));
      }
    }
  }

  #readerOf(node: string): Reader {
    const { answering, onlyLeaderServes } = this.serving;
    return !onlyLeaderServes && answering.some((server) => server === node) ? node : anyServer;
  }

  #started(node: string): void {
    const reader = this.#readerOf(node);
    if (this.#damaged.has(node) || !this.#provenReaders.has(reader)) return;

    const refused = this.#restarted.get(reader)?.refused ?? new Set();
    // A crash is least likely to have lost the oldest value. A single key is not spared, or nothing would be tested.
    const spareKey = this.#written.size > 1 ? [...this.#written].find((key) => !refused.has(key)) : undefined;
    this.#restarted.set(reader, { unread: new Set(this.#written), refused, spareKey });
    this.#serving.delete(node);
  }

  #completed({ process, type, output }: CompleteEvent): void {
    const call = this.#calls.get(process);
    this.#calls.delete(process);
    if (call === undefined) return;

    const { node } = call;
    const key = canonical(call.key);
    const wasServing = this.#serving.has(node);
    if (type === "ok") this.#serving.add(node);
    else this.#serving.delete(node);

    if (call.function !== "get") {
      if (type !== "ok" || isRefusedCas({ function: call.function, output })) return;
      this.#written.delete(key);
      this.#written.add(key);
      return;
    }

    for (const reader of [node, anyServer]) {
      const restarted = this.#restarted.get(reader);
      if (type === "ok") {
        this.#provenReaders.add(reader);
        restarted?.unread.delete(key);
        restarted?.refused.delete(key);
      } else if (wasServing && restarted?.unread.has(key) === true) {
        restarted.refused.add(key);
      }
    }
  }

  /** Whether this operation is a write that could hide a lost value. */
  #mayHideLoss({ function: name, key, thread, node }: PlannedOperation): boolean {
    if (name === "get" || this.#restarted.size === 0) return false;

    const { servers } = this.serving;
    const server = node ?? servers[thread % servers.length];
    const text = canonical(key);
    return [...this.#restarted].some(([reader, { unread, refused, spareKey }]) => {
      const passesReader = reader === anyServer || reader === server;
      return refused.has(text) || (passesReader && unread.has(text) && text !== spareKey);
    });
  }

  next(context: GeneratorContext): GeneratorStep {
    // A load around this one may have given the thread to an operation of its own.
    const dueIndex = this.#due.findIndex(({ thread }) => context.freeThreads.includes(thread));
    const [due] = dueIndex < 0 ? [] : this.#due.splice(dueIndex, 1);
    if (due !== undefined) return { type: "operation", operation: due };

    const step = this.load.next(context);
    if (step.type !== "operation" || !this.#mayHideLoss(step.operation)) return step;

    const write = step.operation;
    this.#postponed.set(write.thread, write);
    return { type: "operation", operation: { ...write, ...getOf(write.key) } };
  }

  update(update: GeneratorUpdate): void {
    const { thread } = update.operation;
    const write = this.#postponed.get(thread);
    this.#postponed.delete(thread);
    if (write === undefined) return this.load.update(update);
    if (update.reply.outcome === "ok" && !this.#mayHideLoss(write)) return void this.#due.push(write);

    // To the workload, a write that was never sent is one that has failed.
    const reply = { ...update.reply, outcome: "fail", output: null } as const;
    this.load.update({ nowMs: update.nowMs, operation: write, reply });
  }

  droppedArrivals(): number {
    return this.load.droppedArrivals?.() ?? 0;
  }
}
