// Writes the results of the conformance suite into the page of the models.
import { conformanceRows, rules } from "../test/conformance/rules.js";
import { filled } from "./filled.js";
import { table } from "./table.js";

export const modelsDocument = (): string =>
  filled("docs/models.md", { conformance: table(["model", ...rules.map(({ name }) => name)], conformanceRows()) });
