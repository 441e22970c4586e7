import { transactionFunction, type Client, type MicroOperation, type System } from "../../cluster/index.js";

/** Offers `get` and `put` as transactions of one step, for tools that follow single writes. */
export function asRegisters(system: System): System {
  if (system.functions.includes("put") || !system.functions.includes(transactionFunction)) return system;
  return {
    ...system,
    functions: [...system.functions, "get", "put"],
    connect: async (address, signal) => registerClient(await system.connect(address, signal)),
  };
}

const registerClient = (client: Client): Client => ({
  async invoke(invocation, hooks) {
    if (!["get", "put"].includes(invocation.function)) return client.invoke(invocation, hooks);
    const isRead = invocation.function === "get";
    const input: MicroOperation[] = [[isRead ? "r" : "w", invocation.key, invocation.input]];
    const answer = await client.invoke({ ...invocation, function: transactionFunction, key: null, input }, hooks);
    if (answer.outcome !== "ok") return answer;
    const [[, , value]] = answer.output as readonly [MicroOperation];
    return { ...answer, output: isRead ? value : null };
  },
  close: () => client.close(),
});
