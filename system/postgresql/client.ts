// The SQL dialect of PostgreSQL (system/common/sql.ts), with the npm package pg.
import { Client } from "pg";
import { password, type KnownError } from "../../cluster/index.js";
import type { Dialect, Driver } from "../common/sql.js";
import type { Isolation } from "./isolation.js";

/** The user as whom Minos logs in. A superuser can run programs on the machine, so its password must be secret. */
export const superuser = { username: "postgres", password };

export const driver: Driver = async (socket, address) => {
  const user = superuser.username;
  const client = new Client({ ...address, user, password, database: "postgres", ssl: false, stream: () => socket });
  const warnings: string[] = [];
  // The event "error" can be ignored, because the pending query gets the same error.
  client.on("error", () => undefined);
  client.on("notice", ({ severity, message = "" }) => severity === "WARNING" && warnings.push(message));
  await client.connect();

  return async (text, values = []) => {
    warnings.length = 0;
    const { rows } = await client.query<unknown[]>({ text, values: [...values], rowMode: "array" });
    // If its wait for a standby is cancelled, a COMMIT still succeeds, with only a warning. A failover may then lose
    // the transaction, so the warning is thrown as an error, which makes the operation indeterminate.
    if (text === "COMMIT" && warnings.length > 0) throw new Error(warnings.join("; "));
    return rows;
  };
};

const upsert = "INSERT INTO items VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v =";

export const dialectOf = (isolation: Isolation, errors: readonly KnownError[]): Dialect => ({
  driver,
  errors,
  // A standby refuses READ WRITE, so all answers come from a primary.
  begin: `BEGIN READ WRITE, ISOLATION LEVEL ${isolation.replace("-", " ")}`,
  steps: { r: "SELECT v FROM items WHERE k = $1", w: `${upsert} $2`, append: `${upsert} items.v || $2` },
});
