// The names of nodes, addresses and links. `NodeName` is a branded type, so the compiler rejects an unchecked string.
declare const nodeBrand: unique symbol;

/** A node's name as plan, history and report write it: `n1`, `n2`, …, or that of a compose service. */
export type NodeName = string & { readonly [nodeBrand]: true };

/** The source of a regular expression for node names. Such a name is safe as a folder's name, and has no `>` or `,`. */
export const nodeNamePattern = "[A-Za-z0-9][A-Za-z0-9_.-]{0,62}";
const wholeName = new RegExp(`^${nodeNamePattern}$`);

export const isNodeName = (name: string): name is NodeName => wholeName.test(name);

/** Returns the text as a `NodeName`. Throws if it is no valid name. */
export function nodeName(name: string): NodeName {
  if (!isNodeName(name))
    throw new Error(
      `"${name}" is not a node name: use up to 63 letters, digits, "_", "." and "-", and begin with a letter or a digit`,
    );
  return name;
}

/** `count` names, from `n1` on unless `first` gives another number. */
export function nodeNames(count: number, first = 1): readonly NodeName[] {
  return Array.from({ length: count }, (_, index) => nodeName(`n${first + index}`));
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The bytes that `from` sends to `to`, on connections opened by either. */
export interface DirectedLink {
  readonly from: NodeName;
  readonly to: NodeName;
}

/** `n1>n2`, the form used in histories and reports. */
export function linkName(link: DirectedLink): string {
  return `${link.from}>${link.to}`;
}
