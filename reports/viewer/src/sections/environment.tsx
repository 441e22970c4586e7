// The section "Run": the run's environment and its plan as raw JSON, for a reader who needs an exact version or option.
import { Json, Section } from "../components.js";
import type { RunViewProperties } from "../view.js";

export function Environment({ run }: Pick<RunViewProperties, "run">) {
  const { environment, plan } = run.payload;
  return (
    <Section id="environment" title="Run">
      <details>
        <summary>environment: versions, hashes, every option and where it came from</summary>
        <Json value={environment} />
      </details>
      <details>
        <summary>plan</summary>
        <Json value={plan} />
      </details>
    </Section>
  );
}
