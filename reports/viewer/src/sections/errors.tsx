// Why operations failed or are indeterminate, by reason.
import type { ErrorCount } from "../../../../checker/index.js";
import { count } from "../format.js";
import { Table } from "../parts.js";

const maxShown = 12;

export function Errors({ errors }: { readonly errors: readonly ErrorCount[] }) {
  if (errors.length === 0) return null;
  const shown = errors.toSorted((one, other) => other.count - one.count).slice(0, maxShown);
  return (
    <>
      <h3 class="spaced">Why operations failed or are indeterminate</h3>
      <Table
        kind="errors"
        rows={shown}
        columns={[
          { name: "the client's reason", isHead: true, of: ({ reason }) => reason },
          { name: "outcome", of: ({ outcome }) => (outcome === "fail" ? "failed" : "indeterminate") },
          { name: "operations", cssClass: "number", of: (error) => count(error.count) },
        ]}
      />
      {errors.length > shown.length && <p class="muted">and {errors.length - shown.length} rarer ones</p>}
    </>
  );
}
