// The SQL dialect of Galera (system/common/sql.ts), with MariaDB's connector. The server's configuration sets the
// isolation level.
import { createConnection } from "mariadb";
import { password } from "../../cluster/index.js";
import type { Dialect, Rows } from "../common/sql.js";
import { doubtingConflicts } from "./doubted-conflicts.js";
import { errors } from "./errors.js";

const upsert = "INSERT INTO items VALUES (?, ?) ON DUPLICATE KEY UPDATE v =";

export const dialect: Dialect = {
  async driver(socket, address) {
    const connection = await createConnection({
      user: "minos",
      password,
      database: "minos",
      rowsAsArray: true,
      permitRedirect: false,
      // The library gets no time-out, because `openSession` enforces one.
      connectTimeout: 0,
      stream: (use) => use(undefined, socket.connect(address)),
    });
    // The event "error" can be ignored, because the pending query gets the same error.
    connection.on("error", () => undefined);
    return doubtingConflicts(async (statement, values) => {
      const result = await connection.query<unknown>(statement, values);
      return Array.isArray(result) ? (result as Rows) : [];
    });
  },
  errors,
  begin: "BEGIN",
  steps: { r: "SELECT v FROM items WHERE k = ?", w: `${upsert} VALUES(v)`, append: `${upsert} CONCAT(v, VALUES(v))` },
};
