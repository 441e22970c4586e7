// Two rules for oxlint that keep one statement from doing several things. `.oxlintrc.json` turns them on.

/** The items of an array literal, which may be followed by `as const`. Null for any other expression. */
function itemsOfLiteral(expression) {
  const literal = expression?.type === "TSAsExpression" ? expression.expression : expression;
  if (literal?.type !== "ArrayExpression") return null;

  // With a spread, the statement takes a real list apart.
  const hasSpread = literal.elements.some((item) => item?.type === "SpreadElement");
  return hasSpread ? null : literal.elements;
}

/**
 * Refuses an array that is built only to be taken apart again:
 *
 *   const [name, limitMs] = [node.name, 500];
 *
 * The reader has to count to learn which value belongs to which name. A swap, such as `[a, b] = [b, a]`, is allowed,
 * because it cannot be written as two assignments.
 */
const noPackedTuples = {
  create(context) {
    const textOf = (node) => context.sourceCode.getText(node);

    return {
      VariableDeclarator(node) {
        if (node.id.type !== "ArrayPattern" || itemsOfLiteral(node.init) === null) return;
        context.report({ node, message: "Declare each of these variables in a statement of its own." });
      },

      AssignmentExpression(node) {
        const values = itemsOfLiteral(node.right);
        if (node.left.type !== "ArrayPattern" || values === null) return;

        const targets = node.left.elements.map((target) => target && textOf(target));
        const readsEarlierTarget = (value, index) => value && targets.slice(0, index).includes(textOf(value));
        const isSwap = values.some(readsEarlierTarget);
        if (!isSwap) context.report({ node, message: "Assign each of these values in a statement of its own." });
      },
    };
  },
};

/**
 * Refuses an assignment that is part of a larger expression, where a reader easily overlooks it:
 *
 *   return (cached ??= load());
 *   socket.on("close", () => (isClosed = true));
 *
 * The head of a `for` loop may assign, as in `index += 2`.
 */
const noNestedAssignments = {
  create(context) {
    return {
      AssignmentExpression(node) {
        const { parent } = node;
        const isStatement = parent.type === "ExpressionStatement";
        const isInLoopHead = parent.type === "ForStatement" && parent.test !== node;
        if (isStatement || isInLoopHead) return;

        context.report({ node, message: "Give this assignment a statement of its own." });
      },
    };
  },
};

export default {
  meta: { name: "minos" },
  rules: { "no-packed-tuples": noPackedTuples, "no-nested-assignments": noNestedAssignments },
};
