// Judges registers against consistency models that are weaker than linearizability.
import type { Extension } from "../../library/extension.js";
import { piece } from "./piece.js";
import { requirements } from "./dependent-reads.js";
import { running } from "./running.js";

export const extension = { ...piece, needs: ["transactions"], requirements, ...running } satisfies Extension;
