// The replicated state of a group: the keys (`key-value-state-machine.ts`), the clients' sessions (`sessions.ts`) and
// the configuration, which names the group's members. A replica starts from a snapshot, which holds all three, and then
// applies the decided commands one by one. Applying a client's command also produces the answer to it.
import type { Counters } from "./counters.js";
import { Hasher, formatDigest } from "./hash.js";
import type { ClientResponse, Command, Configuration, GroupId, Snapshot, Waiter } from "./interface.js";
import { KeyValueStateMachine } from "./key-value-state-machine.js";
import { Sessions } from "./sessions.js";

export class Replica {
  readonly stateMachine = new KeyValueStateMachine();
  readonly sessions: Sessions;
  configuration: Configuration;
  readonly #group: GroupId;
  readonly #counters: Counters;
  #applied: number;
  /** The cached hash, and the number of commands that it covers. */
  #stateHash = { applied: -1, text: "" };

  /** `sessionLimit` is the most open sessions, and `from` is the snapshot from which the replica starts. */
  constructor(group: GroupId, sessionLimit: number, counters: Counters, from: Snapshot) {
    this.#group = group;
    this.#counters = counters;
    this.#applied = from.index;
    this.configuration = from.configuration;
    this.sessions = new Sessions(sessionLimit, from.greatestExpired);

    for (const { cells, sessions } of from.pieces) {
      for (const cell of cells) this.stateMachine.load(cell);
      for (const session of sessions) this.sessions.load(session);
    }
  }

  /** How many commands of the log have been applied. */
  get applied(): number {
    return this.#applied;
  }

  /** The hash of the map and sessions after `applied` commands. */
  get stateHash(): string {
    if (this.#stateHash.applied !== this.#applied) {
      const { digest } = this.stateMachine;
      const sessions = this.sessions.digest;
      const whole = new Hasher().word(digest.high).word(digest.low).word(sessions.high).word(sessions.low);
      this.#stateHash = { applied: this.#applied, text: formatDigest(whole.digest()) };
    }
    return this.#stateHash.text;
  }

  /** Applies the log's next command. Returns the answer and its address, or null if the command is not a client's. */
  apply(command: Command): { readonly waiter: Waiter; readonly response: ClientResponse } | null {
    const index = this.#applied;
    this.#applied += 1;
    this.#counters.count("applied");

    if (command.type === "stop-sign") this.configuration = command.next;
    if (command.type === "noop" || command.type === "stop-sign") return null;

    const { waiter } = command;
    if (command.type === "open-session") {
      this.sessions.open(index);
      return { waiter, response: { type: "session-opened", id: waiter.id, group: this.#group, session: index } };
    }
    return { waiter, response: this.#operation(command, index) };
  }

  /** Applies a client's operation, unless its session shows that it is a duplicate or must be refused. */
  #operation(command: Extract<Command, { type: "operation" }>, index: number): ClientResponse {
    const { session, number, acknowledgedBelow, operation } = command;
    const { id } = command.waiter;
    const admission = this.sessions.admit(session, number, acknowledgedBelow);
    switch (admission.type) {
      case "refused":
        // `definite: false` tells the client that the operation may have taken effect, in an earlier attempt.
        return { type: "refused", id, definite: false, reason: admission.reason };
      case "answered":
        this.#counters.count("answered_from_session");
        return { type: "result", id, result: admission.result };
      case "apply": {
        const result = this.stateMachine.apply(operation, index);
        this.sessions.remember(session, number, result);
        return { type: "result", id, result };
      }
    }
  }
}
