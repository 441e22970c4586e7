// The section "Run": the run's environment and its plan as raw JSON, for a reader who needs an exact version or option.
import { Json, Section } from "../components.js";
import { Disclosure } from "../choices.js";
import type { RunViewProperties } from "../view.js";

export function Environment({ run }: Pick<RunViewProperties, "run">) {
  const { environment, plan } = run.payload;
  return (
    <Section id="environment" title="Run">
      <Disclosure name="environment" summary="environment: versions, hashes, every option and where it came from">
        <Json value={environment} />
      </Disclosure>
      <Disclosure name="plan" summary="plan">
        <Json value={plan} />
      </Disclosure>
    </Section>
  );
}
