// A load on one node of the store. Its sessions share connections, as etcd's clients do.
import type { Address } from "../cluster/index.js";
import { load, type LoadOptions, type LoadResult } from "./load.js";
import { PipelinedConnection } from "./testing/pipelined-connection.js";

/** The number of connections that was fastest. */
const connectionsFor = (outstanding: number): number => (outstanding <= 100 ? 1 : 4);

/** Loads the store, which must have only one group. */
export async function loadStore(address: Address, options: LoadOptions): Promise<LoadResult> {
  const connections = await Promise.all(
    Array.from({ length: connectionsFor(options.outstanding) }, () => PipelinedConnection.open(address)),
  );
  try {
    return await load(options, async (client) => {
      const connection = connections[client % connections.length];
      if (connection === undefined) throw new Error("there is no connection");
      const session = await connection.session(0);
      return (key, value, done) =>
        session.invoke(value === null ? { function: "get", key } : { function: "put", key, value }, (answer) =>
          done("result" in answer),
        );
    });
  } finally {
    for (const connection of connections) connection.close();
  }
}
