// The schema of `x-minos`, the document among the manifests in which the user tells Minos about the system.
// docs/kubernetes.md describes each field.
import * as v from "valibot";
import { flagField, namesField, parseExtension, sharedFields } from "../../../docker/compose/index.js";
import type { Labels } from "./types.js";

export const extensionHint = "see docs/kubernetes.md";

/** A larger count is most likely something else than pods, such as the size of a cache. */
export const maxPodsOfOwner = 100;

const textLike = (pattern: RegExp, expected: string) => v.pipe(v.string(expected), v.regex(pattern, expected));

function parseLabels(text: string): Labels {
  const labels: Record<string, string> = {};
  for (const [, key = "", value = ""] of text.matchAll(/([^=, ]+)=([^,]*)/g)) labels[key] = value;
  return labels;
}

const labelsField = v.optional(
  v.pipe(
    textLike(/^[\w./-]+=[\w.-]*(?:, ?[\w./-]+=[\w.-]*)*$/, "expected labels, such as role=primary or app=db,tier=a"),
    v.transform(parseLabels),
  ),
);

const expectedCount = `expected a whole number from 0 to ${maxPodsOfOwner}`;
const statedPods = v.pipe(
  v.strictObject(
    {
      selector: labelsField,
      count: v.optional(
        v.pipe(
          v.number(expectedCount),
          v.integer(expectedCount),
          v.minValue(0, expectedCount),
          v.maxValue(maxPodsOfOwner, expectedCount),
        ),
      ),
      names: namesField,
      replaceable: flagField,
    },
    "expected only the fields selector, count, names, replaceable",
  ),
  v.check(({ count, names }) => count === undefined || names === undefined, "expected count or names, but not both"),
);

const secretKey = v.pipe(
  textLike(/^[\w.-]+\/[\w.-]+$/, "expected SECRET/KEY, such as db-app/password"),
  v.transform((text) => {
    const [secret = "", key = ""] = text.split("/");
    return { secret, key };
  }),
);

const entries = {
  ...sharedFields,
  leader: labelsField,
  operator: v.optional(textLike(/^(?:[a-z\d-]+\/)?[a-z\d.-]+$/, "expected NAME or NAMESPACE/NAME")),
  pods: v.optional(v.record(v.string(), statedPods, "expected { NAME: { selector: app=db, count: 3 } }"), {}),
  agent_image: v.optional(textLike(/^\S+$/, "expected the name of an image"), "minos.local/agent:1"),
  client_secrets: v.optional(
    v.record(
      textLike(/^[A-Za-z_]\w*$/, "expected the name of a variable"),
      secretKey,
      "expected { VARIABLE: SECRET/KEY }",
    ),
    {},
  ),
};
const schema = v.strictObject(entries, `expected only the fields ${Object.keys(entries).join(", ")}`);

export type Extension = v.InferOutput<typeof schema>;

/** Checks `x-minos`, which may be absent. Throws a UsageError that names the wrong field. */
export const extensionOf = (section: unknown, file: string): Extension =>
  parseExtension(schema, section, file, extensionHint);
