// Lets several batches share the room of one machine, as a hunt's search and its repeats do.
//
// Each batch gets a `Parallel` of its own, and the limit of the whole counts the runs of all. A free place goes to the waiting
// batch that has the fewest runs under way, in proportion to its share. A run holds its place for minutes, so a batch that has
// had less than its share gets nothing back later: it would shut the other one out for as long. Here, the repeats have a quarter:
//
//   search    ██████████████████████████  ██████████████████████████
//   search    ████████████████████  ██████████████████████████  ████
//   search    ██████████████████████████████  ██████████████████████
//   search    ████████✗                                     ████████
//   repeats             ████████ ██████ ████████ █████████
import type { BatchLoad, Parallel } from "./parallel.js";

/** What a member of a shared room asks for. */
export interface Claim {
  /** The part of the places that the member now gets while all want more, which is above 0. It gets more if no other waits. */
  share(): number;
  /** Whether the member is about to make runs, so that one place is kept for it even between two of its batches. */
  hasWork?(): boolean;
  /** Whether the member needs the whole machine now, so that no other member may start a run. */
  needsAll?(): boolean;
}

interface Member {
  readonly claim: Claim;
  load: BatchLoad;
  /** The time of the member's runs, divided by its share. It decides between equals, as on a machine with only one place. */
  weightedMs: number;
}

const wantsPlace = ({ claim, load }: Member): boolean =>
  load.wantsMore || (load.underWay === 0 && claim.hasWork?.() === true);

function isBehind(member: Member, other: Member): boolean {
  const placesOf = ({ claim, load }: Member): number => load.underWay / claim.share();
  return (placesOf(member) - placesOf(other) || member.weightedMs - other.weightedMs) < 0;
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

  /** The limit for one more member, which may make one batch after another. */
  join(claim: Claim): Parallel {
    const member: Member = { claim, load: { underWay: 0, booting: 0, wantsMore: false }, weightedMs: 0 };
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
      other.claim.needsAll?.() === true || (isBehind(other, member) && wantsPlace(other));
    if (member.claim.needsAll?.() !== true && this.#members.some(goesFirst)) return false;

    const totalOf = (count: "underWay" | "booting"): number =>
      this.#members.reduce((sum, { load }) => sum + load[count], 0);
    return this.room.allows(totalOf("underWay"), totalOf("booting"));
  }

  #countTime(): void {
    const atMs = this.nowMs();
    for (const member of this.#members)
      member.weightedMs += (member.load.underWay * (atMs - this.#countedUntilMs)) / member.claim.share();
    this.#countedUntilMs = atMs;
  }
}
