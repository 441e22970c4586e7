// Finds the places where a file branches on the name of a backend, a workload or a system.
// Such a file must change for each new one. It should ask the value for what it needs to know.
// The same holds for a file that reads the options of a source, such as `plan.program`.
import { Visitor, type Expression, type Node, type Program } from "oxc-parser";

/** The names in the tables of plan/. */
export type Names = Readonly<Record<"backend" | "workload" | "system", readonly string[]>>;

export interface ComparedName {
  /** Offset in the source. */
  readonly start: number;
  readonly name: string;
}

/** Such an expression holds a name, whatever text it is compared with. */
const holdsName = /(?:^|\.)(?:(?:on|backend|workload|system)(?:\.name)?|cluster(?:\.kind|\.name)?)$/;

/** Words in an expression that tell which table it is about. */
const marks: Readonly<Record<keyof Names, RegExp>> = {
  backend: /backend|cluster/i,
  workload: /workload/i,
  system: /system/i,
};

/** Workloads are called like data types and models. These two names also have other meanings. */
const hasOtherMeanings = (table: keyof Names, name: string): boolean =>
  table === "workload" || name === "local" || name === "store";

function isName(subject: string, text: string, names: Names): boolean {
  if (holdsName.test(subject.replaceAll(/[?#]/g, ""))) return true;
  return (["backend", "workload", "system"] as const).some(
    (table) => names[table].includes(text) && (!hasOtherMeanings(table, text) || marks[table].test(subject)),
  );
}

/** The texts of a literal, of a list or set of literals, or of a constant that is one of these. */
function textsOf(node: Node | null | undefined, constants: ReadonlyMap<string, Expression>): readonly string[] {
  if (node?.type === "Literal") return typeof node.value === "string" ? [node.value] : [];
  if (node?.type === "ArrayExpression") return node.elements.flatMap((element) => textsOf(element, constants));
  if (node?.type === "NewExpression") return textsOf(node.arguments[0], constants);
  if (node?.type === "Identifier") return textsOf(constants.get(node.name), new Map());
  const isWrapped =
    node?.type === "TSAsExpression" ||
    node?.type === "TSSatisfiesExpression" ||
    node?.type === "ParenthesizedExpression";
  return isWrapped ? textsOf(node.expression, constants) : [];
}

/** Looks at `===`, `!==`, `case`, and `includes` and `has` on literal lists. */
export function comparedNames(program: Program, source: string, names: Names): readonly ComparedName[] {
  const constants = new Map<string, Expression>();
  const comparisons: (readonly [subject: Node | undefined, other: Node | null])[] = [];
  new Visitor({
    VariableDeclaration({ kind, declarations }) {
      for (const { id, init } of declarations)
        if (kind === "const" && id.type === "Identifier" && init !== null) constants.set(id.name, init);
    },
    BinaryExpression({ operator, left, right }) {
      if (/^[=!]==?$/.test(operator)) comparisons.push([left, right], [right, left]);
    },
    SwitchStatement({ discriminant, cases }) {
      for (const { test } of cases) comparisons.push([discriminant, test]);
    },
    CallExpression({ callee, arguments: [sought] }) {
      if (callee.type !== "MemberExpression" || callee.property.type !== "Identifier") return;
      if (["includes", "has"].includes(callee.property.name)) comparisons.push([sought, callee.object]);
    },
  }).visit(program);
  return comparisons.flatMap(([subject, other]) => {
    if (subject === undefined || other === null || subject.type === "UnaryExpression") return [];
    const expression = source.slice(subject.start, subject.end);
    const name = textsOf(other, constants).find((text) => isName(expression, text, names));
    return name === undefined ? [] : [{ start: other.start, name }];
  });
}

/** Such a value or type holds options. It matters only for `client`, which many other values have too. */
const holdsOptions = /plan|given|options\b|flags|values|choice|load|hunt|header/i;

/** Finds where `program`, `compose`, `kubernetes` or `client` is read: as a member, by destructuring, or with `in`. */
export function sourceOptionsRead(program: Program, source: string): readonly ComparedName[] {
  const found: ComparedName[] = [];
  const visit = (key: Node, isComputed: boolean, holder: Node | null | undefined): void => {
    const [name] = key.type === "Identifier" && !isComputed ? [key.name] : textsOf(key, new Map());
    const isOfOptions = holder != null && holdsOptions.test(source.slice(holder.start, holder.end));
    if (name === "program" || name === "compose" || name === "kubernetes" || (name === "client" && isOfOptions))
      found.push({ start: key.start, name });
  };
  const values = new Map<Node, Node | null>();
  new Visitor({
    MemberExpression: ({ object, property, computed }) => visit(property, computed, object),
    BinaryExpression: ({ operator, left, right }) => {
      if (operator === "in") visit(left, true, right);
    },
    VariableDeclarator: ({ id, init }) => void values.set(id, init),
    ObjectPattern(pattern) {
      for (const one of pattern.properties)
        if (one.type === "Property") visit(one.key, one.computed, values.get(pattern) ?? pattern.typeAnnotation);
    },
  }).visit(program);
  return found;
}
