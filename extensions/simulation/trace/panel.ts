// The section "Messages" of a report. `../viewer/` draws its content.
import type { Panel } from "../../../reports/index.js";
import { buildDiagram, type Diagram } from "./diagram.js";

export const messagesPanel: Panel<Diagram> = {
  id: "messages",
  title: "Messages",
  contentOf: ({ trace, verdict: { violations }, operations, faults, groups }) =>
    trace === undefined ? null : buildDiagram({ trace, violations, operations, faults, groups }),
  explains: ({ violations }) => violations.length > 0,
};
