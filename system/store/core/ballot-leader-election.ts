// Ballot leader election, as in Omni-Paxos (Ng, Haridi, Carbone, EuroSys 2023). It chooses the node that should lead
// Sequence Paxos, and the ballot under which that node leads. Paxos stays safe whatever is chosen here; a bad choice
// costs only availability.
//
// The election works in rounds of a few ticks. In each round a node sends HeartbeatReq to its peers, and each peer
// replies with its own ballot, the ballot that it follows, and whether it is *happy*:
//
// - A follower is happy if its leader has replied in this round, and is happy itself.
// - A leader is happy if a majority, itself included, follows no greater ballot. It is also happy if a happy peer
//   follows a greater ballot, because the group then has a working leader.
//
// At the end of a round, a node *takes over* with a new, greater ballot only if it is unhappy, all peers that replied
// are unhappy too, and it has heard from a majority. So one broken link does not depose a leader: the node at its far
// end still hears a happy neighbour.
//
// In the lecture notes that this store follows (see `sequence-paxos.ts`), nodes gossip the greatest ballot that they
// know, so the two ends of a chain p1 – p2 – p3 depose each other for ever. Here a ballot spreads only through its
// owner's replies and through promises.
import { bottomBallot, compareBallots, epochOf, equalBallots, greaterBallot } from "./ballot.js";
import type { BestEffortBroadcast } from "./broadcast.js";
import type { Counters } from "./counters.js";
import type { Ballot, NodeId } from "./interface.js";
import type { HeartbeatReq, HeartbeatResp } from "./messages.js";
import type { Outbox } from "./outbox.js";

export class BallotLeaderElection {
  readonly #majority: number;
  /** The replies of the current round, by sender. */
  readonly #replies = new Map<NodeId, HeartbeatResp>();
  /** This node's own ballot. Its number is 0 until a takeover, so a restarted node never leads under its old ballot. */
  #ballot: Ballot;
  #leader: Ballot = bottomBallot;
  /** The greatest ballot that Sequence Paxos has promised on this node. */
  #promise: Ballot = bottomBallot;
  #happy = false;
  /** Whether the leader became known in mid-round. This round's replies then say nothing about that leader. */
  #leaderIsNew = false;
  #round = 0;
  #ticks = 0;
  /** The number of the write that makes this node's own ballot durable. */
  #ballotWrite = 0;

  constructor(
    private readonly self: NodeId,
    groupSize: number,
    /** The length of a round, in ticks. */
    private readonly period: number,
    private readonly outbox: Outbox,
    private readonly broadcast: BestEffortBroadcast,
    private readonly counters: Counters,
    /** Called when this node takes over, with its new ballot. */
    private readonly onLeader: (ballot: Ballot) => void,
    /** True while this node has granted a lease, and so must not take over (see `lease.ts`). */
    private readonly isBound: () => boolean,
  ) {
    this.#majority = Math.floor(groupSize / 2) + 1;
    this.#ballot = { number: 0, priority: 0, node: self };
  }

  /** The ballot that this node follows, or the bottom ballot if it follows none. */
  get leader(): Ballot {
    return this.#leader;
  }

  /** After a restart the durable promise is the leader that this node follows. */
  restore(promise: Ballot): void {
    this.#promise = promise;
    this.#leader = promise;
    this.#newRound();
  }

  /** Whenever the promise exceeds the leader, the promise becomes the leader. */
  onPromise(promise: Ballot): void {
    this.#promise = greaterBallot(this.#promise, promise);
    this.#follow(promise, true);
  }

  /**
   * Follows a greater ballot that a follower promised, but unhappily: its owner may be dead.
   * Otherwise this node would step down and still keep the others happy as their leader.
   */
  onNotAccepted(promised: Ballot): void {
    this.#follow(promised, false);
  }

  onHeartbeatReq(from: NodeId, message: HeartbeatReq): void {
    const reply: HeartbeatResp = {
      type: "HeartbeatResp",
      round: message.round,
      ballot: this.#ballot,
      leader: this.#leader,
      happy: this.#happy,
    };
    // Send a ballot only once it is durable. Otherwise the node could reuse it after a crash.
    if (this.outbox.persistedWrite >= this.#ballotWrite) this.outbox.sendNow(from, reply);
    else this.outbox.sendAfterPersist(from, reply);
  }

  onHeartbeatResp(from: NodeId, message: HeartbeatResp): void {
    if (message.round === this.#round && epochOf(message.leader) === epochOf(this.#leader))
      this.#replies.set(from, message);
  }

  onTick(): void {
    this.#ticks += 1;
    if (this.#ticks < this.period) return;

    this.#updateLeader();
    this.#updateHappiness();
    this.#takeOverIfNeeded();
    this.#newRound();
  }

  #follow(ballot: Ballot, happy: boolean): void {
    if (compareBallots(ballot, this.#leader) <= 0) return;
    this.#leader = ballot;
    this.#happy = happy;
    // Otherwise this node would judge the new leader by older replies, and depose it.
    this.#leaderIsNew = true;
  }

  #updateLeader(): void {
    for (const reply of this.#replies.values()) {
      // Number 0 is not a claim to lead.
      if (reply.ballot.number > 0 && compareBallots(reply.ballot, this.#leader) > 0) {
        this.#leader = reply.ballot;
        this.#leaderIsNew = false;
      }
    }
  }

  #updateHappiness(): void {
    if (this.#leaderIsNew) return;

    const replies = [...this.#replies.values()];
    if (!equalBallots(this.#leader, this.#ballot)) {
      this.#happy = replies.some((reply) => reply.happy && equalBallots(reply.ballot, this.#leader));
      return;
    }

    const followers = replies.filter((reply) => compareBallots(reply.leader, this.#ballot) <= 0).length;
    const seesGreaterHappyLeader = replies.some(
      (reply) => reply.happy && compareBallots(reply.leader, this.#ballot) > 0,
    );
    this.#happy = followers + 1 >= this.#majority || seesGreaterHappyLeader;
  }

  #takeOverIfNeeded(): void {
    if (this.#leaderIsNew) {
      this.#leaderIsNew = false;
      return;
    }

    const neighboursUnhappy = [...this.#replies.values()].every((reply) => !reply.happy);
    const quorumConnected = this.#replies.size + 1 >= this.#majority;
    if (!this.#happy && neighboursUnhappy && quorumConnected && !this.isBound()) this.takeOver();
  }

  /** Makes this node the leader, under a ballot that is greater than all that it follows or has promised. */
  takeOver(): void {
    this.#ballot = {
      number: 1 + Math.max(this.#leader.number, this.#promise.number),
      priority: 0,
      node: this.self,
    };
    this.#leader = this.#ballot;
    this.#happy = true;

    this.#ballotWrite = this.outbox.nextWrite;
    this.counters.count("takeovers");
    this.onLeader(this.#ballot);
  }

  #newRound(): void {
    this.#ticks = 0;
    this.#round += 1;
    this.#replies.clear();
    this.broadcast.broadcast({ type: "HeartbeatReq", round: this.#round });
  }
}
