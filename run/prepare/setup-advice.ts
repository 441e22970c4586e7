// The advice that a source (source.ts) gives to `minos check-system`, for each mistake in a setup.
// `plan/sources/advice.ts` has the texts.

export interface SetupAdvice {
  /** What the messages call the thing that the user has to correct, such as "the description" for a module. */
  readonly subject: string;

  /** The advice if no operation through some node was ever answered. */
  readonly neverAnswered: string;
  /** The advice if a node seemed to answer while it was down, so that the client must have talked to another one. */
  readonly answeredWhileDown: string;
  /** The advice if the client did not end an operation in time. */
  readonly lateOutcome: string;
  /** The advice if the client threw an error, or gave an answer that Minos cannot read. */
  readonly brokenClient: string;
  /** The advice if the answers do not fit the model. */
  readonly malformedAnswers: string;

  /** The advice if a healthy node gave no status. */
  readonly noStatus: string;
  /** The advice if a stopped node gave a status. */
  readonly statusWhileDown: string;
  /** The message if the system is said to elect leaders, and no status named one. */
  readonly noLeader: string;
  /** The advice that goes with the message `noLeader`. */
  readonly nameLeader: string;
  /**
   * The message and the advice if a system of three or more nodes has no status, so that Minos knows no leader. Null if
   * nothing is to be said, because the user declares whether the system has leaders.
   */
  readonly withoutStatus: readonly [message: string, advice: string] | null;

  /** The name of the setting in which the user states the election timeout. */
  readonly electionTimeout: string;
  /** The name of the setting that limits how long a node may take to start. */
  readonly bootTimeout: string;
  /** The name of the setting that limits how long a node may take to stop. Null if a slow stop does no harm. */
  readonly stopTimeout: string | null;

  /** The end of the advice if a node exited although nothing asked it to. It follows a pointer to the node's log. */
  readonly unexpectedExit: string;
  /** Whether a node may need any other one to be healthy, so that a fault elsewhere excuses a missing status. */
  readonly nodesDependOnEachOther: boolean;
  /** The advice, by the kind of fault, if its start or its end could not be confirmed. */
  readonly faults: Readonly<Record<string, string>>;
}
