// Mutants in how the store treats its clients: reads that bypass the log, duplicate requests that are applied twice,
// and time-outs that are reported as failures.
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const clientBugs: readonly Mutant[] = [
  {
    id: "M14",
    kind: "must",
    title: "GET from the local map of a self-believed leader",
    description:
      "A node that believes it is the leader answers reads from its own copy, without asking " +
      "a majority. If it was replaced while it was cut off or paused, it does not know this, and " +
      "returns old values.",
    schedule:
      "The leader is cut off. The others elect another leader and overwrite a key. A client " +
      "reads the key from the old leader.",
    patch: {
      file: "core/requests.ts",
      find: "    const { session, number, acknowledgedBelow, operation } = request;\n",
      replace: `    const { session, number, acknowledgedBelow, operation } = request;
    if (operation.function === "get") {
      const { stateMachine, applied } = this.state.replica;
      const result = stateMachine.apply(operation, applied);
      this.state.parts.answer(waiter, { type: "result", id: waiter.id, result });
      return null;
    }
`,
    },
  },
  {
    id: "M15",
    kind: "must",
    title: "follower reads",
    description:
      "Every member of a group answers reads from its own copy. A follower is always behind the " +
      "leader: usually by one round trip, and during a partition by its whole length.",
    schedule: "A write is decided without a follower. A client reads the key from that follower.",
    patch: {
      file: "core/node.ts",
      find: "    const waiter: Waiter = {",
      replace:
        '    if (request.type === "operation" && request.operation.function === "get" && request.group === member.group) {\n' +
        "      const { stateMachine, applied } = member.state.replica;\n" +
        "      const result = stateMachine.apply(request.operation, applied);\n" +
        '      this.#outbox.reply(connection, { type: "result", id: request.id, result });\n' +
        "      return;\n" +
        "    }\n" +
        "    const waiter: Waiter = {",
    },
  },
  {
    id: "M33",
    kind: "must",
    title: "no deduplication",
    description:
      "A request that was already applied is applied again. A client that got no answer asks " +
      "again. If both attempts arrive, the second one restores a value that others have " +
      "replaced.",
    schedule: "The answer to a write is lost. Others see the value and overwrite it. The client asks again.",
    patch: {
      file: "core/sessions.ts",
      find: "return session.answers.get(number);",
      replace: "return number < 0 ? session.answers.get(number) : undefined;",
    },
  },
  {
    id: "M50",
    kind: "should",
    title: "a timeout recorded as fail",
    description:
      "When an operation times out, the client reports that it did not happen, although it may still take effect. " +
      "Other clients can then read a write that supposedly failed. A workload that repeats the failed write " +
      "applies it twice.",
    schedule: "A write is decided, but its answer comes after the client's time-out. Another client reads the value.",
    patch: {
      file: "client/client-core.ts",
      find: 'const failed = [...open.attempts.values()].every((state) => state === "refused");',
      replace:
        'const failed = error.startsWith("timeout") || [...open.attempts.values()].every((state) => state === "refused");',
    },
  },
];
