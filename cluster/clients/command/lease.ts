// One client's hold on a process of the pool. It keeps its process, so that it keeps its session.
import { within } from "../../index.js";
import { noProcess } from "../../../history/index.js";
import type { OutputCheck } from "./conversation.js";
import type { Member, Place, Pool } from "./pool.js";
import type { Reply, Request } from "./protocol.js";

export class Lease {
  #member: Member | null = null;
  #isAsking = false;
  #isClosed = false;

  constructor(
    private readonly pool: Pool,
    private readonly place: Place,
  ) {}

  /** It has a process that takes a request now. */
  get isReady(): boolean {
    const member = this.#member;
    return member?.opening === null && !member.conversation.isOver && !member.conversation.isBusy;
  }

  /** Waits for an open process. Returns why there is none, or null. It sends no operation. */
  async prepare(withinMs: number): Promise<string | null> {
    if (this.isReady) return null;
    this.#leave();
    const member = this.#isClosed ? closed : this.pool.take(this.place);
    if (typeof member === "string") return member;
    this.#member = member;
    const { opening } = member;
    const opened =
      opening === null
        ? { error: null }
        : await within(
            withinMs,
            opening.then((error) => ({ error })),
          );
    if (opened?.error === null && this.isReady) return null;
    // Another process may be free sooner.
    this.#leave();
    return opened === null ? `${noProcess}: it has not answered open yet` : (opened.error ?? closed);
  }

  /** Writes the request at once. The lease must be ready. */
  async ask(request: Request, limitMs: number, check?: OutputCheck): Promise<Reply> {
    const member = this.#member;
    if (member === null) throw new Error("a request needs a process");
    this.#isAsking = true;
    const reply = await member.conversation.ask(request, limitMs, check);
    this.#isAsking = false;
    this.pool.tally(member, reply.kind === "ok");
    if (!this.isReady) this.#leave();
    return reply;
  }

  /** Gives the process back. During a request it is killed, as a client that dies. */
  close(): void {
    this.#isClosed = true;
    if (this.#isAsking) void this.#member?.conversation.close();
    this.#leave();
  }

  #leave(): void {
    if (this.#member !== null) this.pool.release(this.#member);
    this.#member = null;
  }
}

const closed = "the client was closed";
