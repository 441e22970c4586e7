// Realistic bugs that each suit one workload, as patches for `--mutant FILE`.
// `campaign/workload-bugs.nightly.test.ts` tests them.

export interface WorkloadMutant {
  /** The workload that finds it. */
  readonly workload: string;
  readonly title: string;
  /** True if no other workload found it in the measurements; false if this one was only first. */
  readonly alone: boolean;
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

const stateMachine = "core/key-value-state-machine.ts";

const atTheNode = "    const waiter: Waiter = {";

/** Answers gets that match `when` from the local map of any node in the key's group. */
const localGet = (when: string): Pick<WorkloadMutant, "file" | "find" | "replace"> => ({
  file: "core/node.ts",
  find: atTheNode,
  replace:
    "    const memory = this as unknown as { last?: Map<unknown, { name: string; key: string }> };\n" +
    "    const lasts = (memory.last ??= new Map());\n" +
    "    const last = lasts.get(connection);\n" +
    '    if (request.type === "operation") {\n' +
    "      const { function: name, key } = request.operation;\n" +
    "      lasts.set(connection, { name, key });\n" +
    `      if (name === "get" && request.group === member.group && ${when}) {\n` +
    "        const { stateMachine, applied } = member.state.replica;\n" +
    "        const result = stateMachine.apply(request.operation, applied);\n" +
    '        this.#outbox.reply(connection, { type: "result", id: request.id, result });\n' +
    "        return;\n" +
    "      }\n" +
    "    }\n" +
    atTheNode,
});

export const workloadMutants: readonly WorkloadMutant[] = [
  {
    workload: "register",
    alone: false,
    title: "a client's puts of a key are numbered in three bits: those after the seventh count as old and are lost",
    file: "core/replica.ts",
    find: "        const result = this.stateMachine.apply(operation, index);\n",
    replace:
      "        const memory = this as unknown as { numbers?: Map<string, { next: number; last: number }> };\n" +
      "        const numbers = (memory.numbers ??= new Map());\n" +
      "        const name = `${session} ${operation.key}`;\n" +
      "        const { next, last } = numbers.get(name) ?? { next: 1, last: 0 };\n" +
      '        const isPut = operation.function === "put";\n' +
      "        const isOld = isPut && next <= last;\n" +
      "        if (isPut) numbers.set(name, { next: (next + 1) & 7, last: Math.max(next, last) });\n" +
      "        const result = isOld\n" +
      '          ? ({ function: "put", previous: null, index } as const)\n' +
      "          : this.stateMachine.apply(operation, index);\n",
  },
  {
    workload: "set",
    alone: true,
    title: "a value longer than 64 characters is cut off",
    file: stateMachine,
    find: '#set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {\n',
    replace:
      '#set(cell: Cell | undefined, key: string, given: Value, list: Cell["list"] = null): void {\n' +
      '    const value = typeof given === "string" ? given.slice(0, 64) : given;\n',
  },
  {
    workload: "register-small",
    alone: false,
    title: "a cas that finds its new value there already counts as a retry and succeeds",
    file: stateMachine,
    find: '        if (observed !== operation.expected) return { function: "cas", status: "mismatch", observed, index };\n',
    replace:
      "        if (observed !== operation.expected && observed === operation.new)\n" +
      '          return { function: "cas", status: "ok", observed: operation.expected, index };\n' +
      '        if (observed !== operation.expected) return { function: "cas", status: "mismatch", observed, index };\n',
  },
  {
    workload: "cas-contention",
    alone: false,
    title: "two consecutive cas on a key are both compared with the value before the first",
    file: stateMachine,
    find: '        if (observed !== operation.expected) return { function: "cas", status: "mismatch", observed, index };\n',
    replace:
      "        const machine = this as unknown as { batch?: { index: number; cell: unknown; before: Value } };\n" +
      "        const batch = machine.batch;\n" +
      "        machine.batch = { index, cell, before: observed };\n" +
      "        const early = batch?.cell === cell && batch.index === index - 1 && batch.before === operation.expected;\n" +
      "        if (observed !== operation.expected && !early)\n" +
      '          return { function: "cas", status: "mismatch", observed, index };\n',
  },
  {
    workload: "counter",
    alone: true,
    title: "negative numbers are stored without their sign",
    file: stateMachine,
    find: '#set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {\n',
    replace:
      '#set(cell: Cell | undefined, key: string, given: Value, list: Cell["list"] = null): void {\n' +
      '    const value = typeof given === "string" ? given.replace("-", "") : given;\n',
  },
  {
    workload: "mixed",
    alone: true,
    title: "the map holds eight keys and forgets the oldest for another",
    file: stateMachine,
    find: "      this.#cells.set(key, changed);\n",
    replace:
      "      this.#cells.set(key, changed);\n" +
      "      const [oldest] = this.#cells.keys();\n" +
      "      if (this.#cells.size > 8 && oldest !== undefined) this.#cells.delete(oldest);\n",
  },
  {
    workload: "monotonic",
    alone: false,
    title: "a number is kept in eight bits: after 255 comes 0",
    file: stateMachine,
    find: '#set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {\n',
    replace:
      '#set(cell: Cell | undefined, key: string, given: Value, list: Cell["list"] = null): void {\n' +
      "    const found = /^(\\d+):(\\d+)$/.exec(String(given));\n" +
      "    const value = found === null ? given : `${found[1]}:${Number(found[2]) % 256}`;\n",
  },
  {
    workload: "mutex",
    alone: false,
    title: "a get of the key that the same connection has just swapped is answered from the local map",
    ...localGet('last?.name === "cas" && last.key === key'),
  },
  {
    workload: "unique-ids",
    alone: false,
    title: "a cas that is retried with the observed value always succeeds, even after another write",
    file: "core/replica.ts",
    find: "        const result = this.stateMachine.apply(operation, index);\n",
    replace:
      "        const memory = this as unknown as { refusals?: Map<number, { key: string; value: unknown }> };\n" +
      "        const refusals = (memory.refusals ??= new Map());\n" +
      "        const { function: name, key } = operation;\n" +
      "        const last = refusals.get(session);\n" +
      '        if (name === "cas" && last?.key === key && last.value === operation.expected)\n' +
      '          this.stateMachine.apply({ function: "put", key, value: operation.expected }, index);\n' +
      "        const result = this.stateMachine.apply(operation, index);\n" +
      '        const isLost = result.function === "cas" && result.status === "mismatch";\n' +
      "        if (isLost) refusals.set(session, { key, value: result.observed });\n" +
      "        else refusals.delete(session);\n",
  },
  {
    workload: "scenario-1",
    alone: true,
    title: "a key that parses as zero counts as missing, so writes to it are lost",
    file: stateMachine,
    find: '#set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {\n',
    replace:
      '#set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {\n' +
      "    if (Number(key) === 0) return;\n",
  },
  {
    workload: "scenario-2",
    alone: false,
    title: "a number is kept in one byte: 290 loses its high bit",
    file: stateMachine,
    find: '#set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {\n',
    replace:
      '#set(cell: Cell | undefined, key: string, given: Value, list: Cell["list"] = null): void {\n' +
      '    const value = typeof given === "number" ? given & 0xff : given;\n',
  },
  {
    workload: "scenario-3",
    alone: true,
    title: "a new leader is elected only when every member of the group answers",
    file: "core/ballot-leader-election.ts",
    find: "    const quorumConnected = this.#replies.size + 1 >= this.#majority;\n",
    replace: "    const quorumConnected = this.#replies.size + 1 >= 2 * this.#majority - 1;\n",
  },
];
