// Finds the places where a file decides by the wording of a message. Such a decision changes when
// somebody rewords the message. It should ask for a value: a cause, a kind, a code or an error class.
import { Visitor, type Node, type Program } from "oxc-parser";

/** Such an expression holds text for people. */
const holdsMessage = /(?:message|sentence|summary|description|why|reason|detail|error|title|label)$|^messageOf\(/i;

/** Methods that search in a text. Lists have the others too, so these alone show that the subject is a text. */
const ofTexts = new Set(["startsWith", "endsWith"]);
const ofTextsAndMore = new Set(["includes", "indexOf", "match", "search", "split", "replace", "replaceAll"]);

function textOf(node: Node | undefined): string {
  if (node?.type === "TemplateLiteral") return node.quasis.map(({ value }) => value.raw).join("_");
  if (node?.type !== "Literal") return "";
  return "regex" in node ? node.regex.pattern : typeof node.value === "string" ? node.value : "";
}

/** The offsets of the literals with English words that a message is compared with or searched for. */
export function matchedMessages(program: Program, source: string): readonly number[] {
  const found: number[] = [];
  const check = (subject: Node | undefined, sought: Node | undefined, isText = false): void => {
    if (subject === undefined || sought === undefined) return;
    const isMessage = holdsMessage.test(source.slice(subject.start, subject.end));
    const words = isMessage ? /[a-z]{2} | [a-z]{2}/i : isText ? /[a-z] [a-z]/i : null;
    if (words?.test(textOf(sought)) === true) found.push(sought.start);
  };
  new Visitor({
    BinaryExpression({ operator, left, right }) {
      if (!/^[=!]==?$/.test(operator)) return;
      check(left, right);
      check(right, left);
    },
    CallExpression({ callee, arguments: [first] }) {
      if (callee.type !== "MemberExpression" || callee.property.type !== "Identifier") return;
      const method = callee.property.name;
      if (method === "test" || method === "exec") check(first, callee.object);
      else if (ofTexts.has(method) || ofTextsAndMore.has(method)) check(callee.object, first, ofTexts.has(method));
    },
  }).visit(program);
  return found;
}
