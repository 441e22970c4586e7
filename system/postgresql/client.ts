// node-postgres on one node.
import { Client } from "pg";
import type { KnownError } from "../../cluster/index.js";
import { password } from "../common/password.js";
import type { Dialect, Driver } from "../common/sql.js";
import type { Isolation } from "./isolation.js";

/** A superuser can run programs, so the password must be secret. */
export const superuser = { username: "postgres", password };

export const driver: Driver = async (socket, address) => {
  const user = superuser.username;
  const client = new Client({ ...address, user, password, database: "postgres", ssl: false, stream: () => socket });
  const warnings: string[] = [];
  // The pending query gets the same error.
  client.on("error", () => undefined);
  client.on("notice", ({ severity, message = "" }) => severity === "WARNING" && warnings.push(message));
  await client.connect();
  return async (text, values = []) => {
    warnings.length = 0;
    const { rows } = await client.query<unknown[]>({ text, values: [...values], rowMode: "array" });
    // A commit that no standby has confirmed still succeeds. Only a warning says so.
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
