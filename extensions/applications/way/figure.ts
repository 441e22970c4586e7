// Makes the ways of two ids the figure of a story.
import type { Story, StoryFigure } from "../../../reports/index.js";
import { mermaidOf } from "./mermaid.js";
import { waysId, type Ways } from "./way.js";

export function figureOf(ways: Ways): StoryFigure<Ways> {
  const { failed, other, notes } = ways;
  const comparison =
    other === null
      ? []
      : [
          { text: `For comparison, this is the way of ${other.id}, which is ${other.title}:` },
          { markdown: mermaidOf(other) },
        ];

  const paragraphs = [{ markdown: mermaidOf(failed) }, ...comparison, { text: notes.join(" ") }];
  return { id: waysId, content: ways, title: "The way of the id", paragraphs };
}

const showsWays = (figure: StoryFigure | null): figure is StoryFigure<Ways> => figure?.id === waysId;

/** The ways that a story shows, or null if it is not the story of an id. */
export const waysOf = ({ figure }: Story): Ways | null => (showsWays(figure) ? figure.content : null);
