// The tables that checkers bring, such as that of the crash points.
import type { CheckerResult } from "../../../../checker/index.js";
import { Table } from "../parts.js";

export function CheckerTables({ checkers }: { readonly checkers: readonly Pick<CheckerResult, "table">[] }) {
  return checkers
    .flatMap(({ table }) => table ?? [])
    .map(({ title, columns, rows }) => (
      <div key={title}>
        <h3 class="spaced">{title}</h3>
        <Table
          rows={rows}
          first={{ rows: 25, what: "row" }}
          columns={columns.map((name, at) => ({
            name,
            isHead: at === 0,
            cssClass: typeof rows[0]?.[at] === "number" ? "number" : "",
            of: (row: (typeof rows)[number]) => row[at],
          }))}
        />
      </div>
    ));
}
