// A client of one member, with the official driver.
import { MongoClient, MongoServerError, MongoServerSelectionError, MongoWriteConcernError } from "mongodb";
import { libraryClient, NotSent, textOf, type Address, type Client } from "../../cluster/index.js";
import { collection, database, perform, readingFunctions, type Stored } from "./documents.js";
import { errors } from "./errors.js";
import type { MongoDbSettings } from "./index.js";

export function mongoDbClient(address: Address, { w, reads }: MongoDbSettings): Client {
  return libraryClient({
    errors,
    reads: readingFunctions,
    async open() {
      const driver = await connectDriver(address);
      const writeConcern = w === "1" ? { w: 1 } : { w, journal: true };
      const documents = driver.db(database).collection<Stored>(collection, { writeConcern });
      return {
        perform: (invocation) =>
          perform(documents, invocation, reads).catch((error: unknown) => Promise.reject(withCodeName(error))),
        close: () => void driver.close().catch(() => undefined),
      };
    },
  });
}

const connectDriver = (address: Address): Promise<MongoClient> =>
  MongoClient.connect(`mongodb://${textOf(address)}`, {
    directConnection: true,
    // The driver must not retry. Otherwise even "not primary" could be the answer to the second attempt of a write
    // whose first attempt took effect.
    retryWrites: false,
    retryReads: false,
    // The driver monitors its server with heartbeats. The mode "poll" needs one connection less than the default.
    serverMonitoringMode: "poll",
    // After "not primary", the driver sends nothing until its next heartbeat. So that heartbeat is allowed to come
    // soon.
    minHeartbeatFrequencyMS: 10,
    serverSelectionTimeoutMS: 1_000,
  });

/** Puts the name of the server's error code before the message, for errors.ts to match. */
function withCodeName(cause: unknown): unknown {
  // Each operation is one command, so nothing was sent if the driver found no server.
  if (cause instanceof MongoServerSelectionError) return new NotSent(cause);
  if (!(cause instanceof MongoServerError)) return cause;
  const name = cause instanceof MongoWriteConcernError ? "WriteConcernError" : (cause.codeName ?? cause.code);
  return new Error(`${name}: ${cause.message}`);
}
