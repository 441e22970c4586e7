// Lets several batches share the room of one machine, as a hunt's search and its repeats do.
//
// Each batch gets a `Parallel` of its own, and the limit of the whole counts the runs of all. A free place goes to the
// waiting batch whose runs have had the least time so far, in proportion to its share. So a batch that joins late gets all
// places until it has caught up, and then keeps to its share. Here, the repeats have a quarter:
//
//   search    ██████████████        ██████████████████████████████████████
//   search    ██████████████████        ██████████████████████        ████
//   repeats                 ████████                          ████████
//   repeats                     ████████
import type { BatchLoad, Parallel } from "./parallel.js";

interface Member {
  readonly share: () => number;
  /** Whether this member needs the whole machine now, so that no other member may start a run. */
  readonly needsAll: () => boolean;
  load: BatchLoad;
  /** How long all members together would have run if the runs of this one had always been exactly its share. */
  weightedMs: number;
}

export class SharedRoom {
  readonly #members: Member[] = [];
  #countedUntilMs: number;

  constructor(
    private readonly room: Parallel,
    private readonly nowMs = (): number => performance.now(),
  ) {
    this.#countedUntilMs = nowMs();
  }

  /**
   * The limit for one more member, which may make one batch after another. `share` gives the part of the time that the member
   * now gets while all want more, which is above 0. A member may exceed it as long as no other is waiting. While `needsAll` is
   * true, the other members start no run, even if this one has nothing to start at that moment.
   */
  join(share: () => number, needsAll = (): boolean => false): Parallel {
    const member: Member = { share, needsAll, load: { underWay: 0, booting: 0, wantsMore: false }, weightedMs: 0 };
    this.#members.push(member);

    const { room } = this;
    return {
      get limit() {
        return room.limit;
      },
      note: (load) => {
        this.#countTime();
        member.load = load;
      },
      allows: () => this.#allows(member),
      ended: (run) => room.ended(run),
    };
  }

  #allows(member: Member): boolean {
    const goesFirst = (other: Member): boolean =>
      other.needsAll() || (other.load.wantsMore && other.weightedMs < member.weightedMs);
    if (!member.needsAll() && this.#members.some(goesFirst)) return false;

    const totalOf = (count: "underWay" | "booting"): number =>
      this.#members.reduce((sum, { load }) => sum + load[count], 0);
    return this.room.allows(totalOf("underWay"), totalOf("booting"));
  }

  #countTime(): void {
    const atMs = this.nowMs();
    for (const member of this.#members)
      member.weightedMs += (member.load.underWay * (atMs - this.#countedUntilMs)) / member.share();
    this.#countedUntilMs = atMs;
  }
}
