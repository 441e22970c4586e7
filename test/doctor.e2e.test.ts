// Shows that `minos doctor` says what works here, what each kind of cluster does not support and why, and
// that its control was found valid and its falsified answer caught.
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "./testing/minos.js";

interface Finding {
  readonly what: string;
  readonly works: boolean;
  readonly detail: string;
  readonly optional: boolean;
}

test("what works, what is unsupported with a reason, a control that is valid and a falsified answer that is caught", async () => {
  const ended = await minos(["doctor", "--json"], { cwd: temporaryFolder() });
  const document = documentOf(ended);
  const findings = document["findings"] as readonly Finding[];
  expect(document["took_ms"]).toBeTypeOf("number");
  for (const what of ["Node.js", "store", "local", "simulation", "green control", "falsified answer"])
    expect(findings.find((finding) => finding.what === what)).toMatchObject({ works: true, optional: false });
  expect(ended.code, ended.err).toBe(0);
  const engine = findings.find(({ what }) => what === "docker: engine");
  const kinds = engine?.works === true ? ["local", "simulation", "docker"] : ["local", "simulation"];
  for (const kind of kinds) {
    const unsupported = findings.filter(
      ({ what, detail }) => what.startsWith(`${kind}: `) && detail.startsWith("unsupported: "),
    );
    expect(unsupported.length, kind).toBeGreaterThan(0);
    for (const { works, optional, detail } of unsupported) {
      expect({ works, optional }).toEqual({ works: false, optional: true });
      expect(detail.length).toBeGreaterThan("unsupported: ".length);
    }
  }
});
