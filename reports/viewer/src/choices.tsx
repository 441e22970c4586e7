// A *choice* is something that the reader has set in one section, such as a filter, the order of a table, or a part that
// is unfolded. It is a part of the view (`view.ts`) and not of its component, so the address holds it.
import { createContext, type ComponentChildren, type RenderableProps } from "preact";
import { useContext } from "preact/hooks";
import { useView, ViewModel } from "./view.js";

/** The view of the page, and the id of the place whose name the choices within it carry, as in `logs.level`. */
export const ChoiceContext = createContext({ viewModel: new ViewModel(1), scope: "top" });

export function ChoiceScope({ name, children }: RenderableProps<{ readonly name: string }>) {
  const { viewModel } = useContext(ChoiceContext);
  return <ChoiceContext.Provider value={{ viewModel, scope: name }}>{children}</ChoiceContext.Provider>;
}

type Choice<Value> = readonly [Value, (value: Value) => void];

/** Like `useState`. The text may come from an address that somebody has edited, so it can be anything. */
export function useChoice(name: string, initial = ""): Choice<string> {
  const { viewModel, scope } = useContext(ChoiceContext);
  const fullName = `${scope}.${name}`;
  const text = useView(viewModel, ({ choices }) => choices[fullName]);
  return [text ?? initial, (value) => viewModel.choose(fullName, value === initial ? undefined : value)];
}

export function useFlag(name: string, initial = false): Choice<boolean> {
  const [text, setText] = useChoice(name, initial ? "yes" : "no");
  return [text === "yes", (value) => setText(value ? "yes" : "no")];
}

/** A whole number from 0 to `max`, which is 0 at first. */
export function useCount(name: string, max: number): Choice<number> {
  const [text, setText] = useChoice(name, "0");
  return [Math.max(0, Math.min(max, Number.parseInt(text) || 0)), (value) => setText(String(value))];
}

/** One of `options`, which is the first one at first. */
export function useOption<Option extends string>(
  name: string,
  options: readonly [Option, ...Option[]],
): Choice<Option> {
  const [text, setText] = useChoice(name, options[0]);
  return [options.find((option) => option === text) ?? options[0], setText];
}

export function useList(name: string, initial: readonly string[] = []): Choice<readonly string[]> {
  const [text, setText] = useChoice(name, initial.toSorted().join());
  return [text === "" ? [] : text.split(","), (items) => setText(items.toSorted().join())];
}

interface DisclosureProperties {
  /** The name of the choice. */
  readonly name: string;
  readonly summary: ComponentChildren;
  readonly id?: string | undefined;
  readonly class?: string;
  readonly startsOpen?: boolean;
  /** Set for content that is expensive, which is then rendered only while it shows. */
  readonly isLazy?: boolean;
  /** Called when the reader unfolds it. */
  readonly onOpen?: () => void;
}

/** A `details` element whose state is a choice. */
export function Disclosure(properties: RenderableProps<DisclosureProperties>) {
  const { name, summary, id, startsOpen = false, isLazy = false, onOpen, children } = properties;
  const [isOpen, setIsOpen] = useFlag(name, startsOpen);
  const onToggle = ({ currentTarget: { open } }: { readonly currentTarget: HTMLDetailsElement }): void => {
    // The browser also reports the changes that come from the address.
    if (open === isOpen) return;
    setIsOpen(open);
    if (open) onOpen?.();
  };

  return (
    <details id={id} class={properties.class} open={isOpen} onToggle={onToggle}>
      <summary>{summary}</summary>
      {(isOpen || !isLazy) && children}
    </details>
  );
}
