// A client of one MongoDB node, with majority writes and linearizable reads.
import { type Address, type Client, type JsonValue, libraryClient } from "minos-suite";
import { type Collection, MongoClient } from "mongodb";

type Register = { _id: string; value: JsonValue; writes: number };
type Swap = { expected: JsonValue; new: JsonValue };

/** A driver that stays with one node and sends nothing twice. */
export function driverFor({ host, port }: Address): MongoClient {
  return new MongoClient(`mongodb://${host}:${port}/minos`, {
    directConnection: true,
    retryReads: false,
    retryWrites: false,
    serverMonitoringMode: "poll", // saves a connection
    serverSelectionTimeoutMS: 5000,
    writeConcern: { w: "majority", journal: true },
  });
}

async function get(registers: Collection<Register>, _id: string): Promise<JsonValue> {
  const found = await registers.findOne({ _id }, { readConcern: "linearizable" });
  return found?.value ?? null;
}

// Each write raises a counter. MongoDB skips an update that changes nothing, so a replaced
// primary could answer it from stale data, without asking a majority.
async function put(registers: Collection<Register>, _id: string, value: JsonValue): Promise<null> {
  await registers.updateOne({ _id }, { $set: { value }, $inc: { writes: 1 } }, { upsert: true });
  return null;
}

async function cas(registers: Collection<Register>, _id: string, swap: Swap): Promise<JsonValue> {
  const { matchedCount } = await registers.updateOne(
    { _id, value: { $eq: swap.expected } },
    { $set: { value: swap.new }, $inc: { writes: 1 } },
  );
  if (matchedCount === 1) return { status: "ok" };
  // A mismatch changes nothing either, so a linearizable read must confirm it.
  const observed = await get(registers, _id);
  if (observed === null) return { status: "not-found" };
  if (JSON.stringify(observed) === JSON.stringify(swap.expected)) throw new Error("cas raced");
  return { status: "mismatch", observed };
}

export async function connect(address: Address): Promise<Client> {
  return libraryClient({
    errors: [
      {
        name: "not primary",
        pattern: /^not primary$/,
        outcome: "fail",
        evidence: "A secondary refuses the command before it runs it.",
      },
      {
        name: "cas raced",
        pattern: /^cas raced$/,
        outcome: "fail",
        evidence: "The update matched no document.",
      },
    ],
    async open() {
      const driver = await driverFor(address).connect();
      const registers = driver.db().collection<Register>("registers");
      return {
        perform({ function: name, key, input }) {
          const id = JSON.stringify(key);
          if (name === "get") return get(registers, id);
          return name === "put" ? put(registers, id, input) : cas(registers, id, input as Swap);
        },
        close: () => void driver.close().catch(() => undefined),
      };
    },
  });
}
