import { invokeClient, type Address, type ClientInvocation, type ClientReply, type System } from "../index.js";

/** Runs one unrecorded operation with a new client. */
export async function askOnce(
  system: Pick<System, "connect">,
  address: Address,
  invocation: ClientInvocation,
): Promise<ClientReply> {
  const connecting = Promise.resolve(system.connect(address, new AbortController().signal));
  const stamps = { called: () => undefined, returned: () => undefined };
  try {
    return await invokeClient(() => connecting, invocation, stamps);
  } finally {
    void connecting.then((client) => client.close()).catch(() => undefined);
  }
}
