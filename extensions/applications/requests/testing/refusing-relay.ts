// A relay for tests, which answers the requests that a test names with an error.
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { onTestFinished } from "vitest";
import type { ServerError } from "../../../../history/index.js";
import { Conversation } from "../conversation.js";
import { RelayedConnection } from "../relayed-connection.js";
import { link, recordingTrace } from "./recording-trace.js";

export const host = "127.0.0.1";

/** Makes the requests that `act` sends fail, and resolves to its result. A test has one for the real cause, and one for Minos. */
export type Failing = <Result>(act: () => Promise<Result>) => Promise<Result>;

/** While `failing` runs, each request that can get `error` does. */
export async function refusingRelay(serverPort: number, error: ServerError) {
  const { trace, requests } = recordingTrace();
  const connections: RelayedConnection[] = [];
  let isFailing = false;

  const listener = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    const connection = new RelayedConnection(
      socket,
      { host, port: serverPort },
      new Conversation(trace, link),
      ({ errors }) =>
        isFailing && errors?.includes(error) === true ? { how: "error-answer", passes: false, error } : null,
    );
    connections.push(connection);
  });
  await once(listener.listen(0, host), "listening");
  onTestFinished(() => {
    listener.close();
    for (const connection of connections) connection.destroy();
  });

  const failing: Failing = (act) => {
    isFailing = true;
    return act().finally(() => {
      isFailing = false;
    });
  };
  const refusedKinds = () => requests.filter(({ broken }) => broken === "error-answer").map(({ kind }) => kind);
  return { port: (listener.address() as AddressInfo).port, failing, refusedKinds, requests };
}
