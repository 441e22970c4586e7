// Shows the panels that extensions add to a report (reports/extension.ts).
import type { FunctionComponent } from "preact";
import type { PanelRecord, PanelText } from "../../../payload.js";
import { Section } from "../components.js";
import { Table } from "../table.js";
import type { StoryFigure } from "../../../story/story.js";
import type { SectionProperties, RunViewProperties } from "../view.js";
import type { Violation } from "../../../../checker/index.js";

/** A component that shows a panel's content in its own way. It renders the whole `Section`. */
export type PanelComponent<Content> = FunctionComponent<SectionProperties & { readonly content: Content }>;

/** What the `viewer/index.tsx` of an extension exports. */
interface ExtensionViewer {
  /** The components of the extension's panels and figures, by their ids. */
  readonly components: Readonly<Record<string, PanelComponent<unknown>>>;
  /** Shows the `counterexample` of a violation in the section "Why", or nothing if that is another extension's. */
  readonly Counterexample?: FunctionComponent<CounterexampleProperties>;
}

export interface CounterexampleProperties extends RunViewProperties {
  readonly violation: Violation;
  /** Whether this is the verdict's first violation. */
  readonly isFirst: boolean;
}

// The build of the viewer finds these files by their place, so an extension needs no line here.
const viewers = import.meta.glob<ExtensionViewer>("../../../../extensions/*/viewer/index.tsx", { eager: true });
const components = new Map(Object.values(viewers).flatMap((viewer) => Object.entries(viewer.components)));

export const counterexampleViews = Object.values(viewers).flatMap(({ Counterexample }) => Counterexample ?? []);

export function componentOf(panel: PanelRecord): FunctionComponent<SectionProperties> {
  const Component = components.get(panel.id);
  if (Component === undefined) return () => <TextPanel {...panel} content={panel.content as PanelText} />;
  return (properties) => <Component {...properties} content={panel.content} />;
}

/** Shows the figure of a story. */
export function Figure({
  id,
  content,
  run,
  story,
  viewModel,
}: SectionProperties & Pick<StoryFigure, "id" | "content">) {
  const Component = components.get(id);
  return Component === undefined ? null : <Component run={run} story={story} viewModel={viewModel} content={content} />;
}

function TextPanel({ id, title, content: { paragraphs, table } }: PanelRecord & { readonly content: PanelText }) {
  const columns = table?.columns.map((name, index) => ({
    name,
    cssClass: typeof table.rows[0]?.[index] === "number" ? "number" : "",
    cell: (row: (typeof table.rows)[number]) => row[index],
  }));

  return (
    <Section id={id} title={title}>
      {paragraphs.map((paragraph) => (
        <p key={paragraph}>{paragraph}</p>
      ))}
      {table && columns && (
        <Table rows={table.rows} columns={columns} cssClass="fit" limit={{ rows: 20, noun: "row" }} />
      )}
    </Section>
  );
}
