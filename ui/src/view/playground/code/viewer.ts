/** Shows one file with CodeMirror: its colours, the lines that ran, and folds over what a call has skipped. */
import { standardKeymap } from "@codemirror/commands";
import {
  codeFolding,
  foldedRanges,
  foldEffect,
  forceParsing,
  HighlightStyle,
  LRLanguage,
  syntaxHighlighting,
  unfoldEffect,
} from "@codemirror/language";
import { Compartment, EditorState, type Extension, type StateEffect } from "@codemirror/state";
import { Decoration, EditorView, highlightActiveLineGutter, keymap, lineNumbers } from "@codemirror/view";
import { parser } from "@lezer/go";
import { tags } from "@lezer/highlight";
import { t, tn } from "../../../i18n";
import { isComment, type Fold } from "../../../model/code/folds";
import type { SourceFile } from "../../../model/code/sources";

export interface Shown {
  readonly file: SourceFile;
  readonly line: number;
  readonly isOutlined: boolean;
  /** If it is the line that was shown last, the caret and the scroll position stay. */
  readonly isKept: boolean;
  /** The lines that ran in the call that is shown, and in other calls of the same turn. */
  readonly ran: ReadonlySet<number>;
  readonly ranElsewhere: ReadonlySet<number>;
  readonly folds: readonly Fold[];
}

export interface Handlers {
  /** The caret has moved. */
  oncaret(line: number, offset: number): void;
  /** The reader wants the definition of the name at the caret. */
  ondefinition(): void;
}

const colours = HighlightStyle.define([
  { tag: [tags.keyword, tags.bool, tags.null], color: "var(--t4)" },
  { tag: [tags.string, tags.character, tags.number], color: "var(--t2)" },
  { tag: tags.comment, color: "var(--muted)", fontStyle: "italic" },
  { tag: tags.typeName, color: "var(--t9)" },
  {
    tag: [tags.function(tags.variableName), tags.function(tags.propertyName), tags.function(tags.definition(tags.variableName))],
    color: "var(--link)",
  },
]);

const bar = (colour: string): string => `inset 3px 0 ${colour}`;

const theme = EditorView.theme({
  "&": { height: "100%", fontSize: "0.9rem", color: "var(--text)" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.45" },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-line": { paddingLeft: "0.6rem" },
  ".cm-gutters": { border: "none", background: "var(--panel)", color: "var(--faint)" },
  ".cm-activeLineGutter": { background: "var(--hover)", color: "var(--text)" },
  ".ran-elsewhere": { boxShadow: bar("var(--edge)") },
  ".ran": { boxShadow: bar("var(--good)"), background: "color-mix(in srgb, var(--good) 8%, transparent)" },
  ".current": { outline: "1.5px solid var(--focus)", outlineOffset: "-1.5px" },
  ".fold": { marginLeft: "1rem", color: "var(--link)", fontFamily: "var(--font)", cursor: "pointer" },
  "@media (forced-colors: active)": { ".ran": { borderLeft: "3px solid Highlight" } },
});

const parseMillisMax = 60;
const go = LRLanguage.define({ parser });

function describeFold({ doc }: EditorState, { from, to }: { from: number; to: number }): string {
  const lines = doc.sliceString(from, to).split("\n");
  return lines.every(isComment)
    ? tn(lines.length, "{count} more line of comment", "{count} more lines of comment")
    : tn(lines.length, "{count} line did not run", "{count} lines did not run");
}

function foldLabel(_view: EditorView, onclick: (event: Event) => void, description: string): HTMLElement {
  const label = document.createElement("span");
  label.className = "fold";
  label.textContent = `⋯ ${description}`;
  label.onclick = onclick;
  return label;
}

export class Viewer {
  readonly #view: EditorView;
  readonly #marks = new Compartment();
  readonly #extensions: Extension;
  /** A file that is shown again need not be parsed again. */
  readonly #states = new Map<SourceFile, EditorState>();
  #file: SourceFile | null = null;
  #line = 0;
  /** How much of the view is above the line that it opens at. */
  #heightAbove = 0;

  constructor(host: HTMLElement, handlers: Handlers) {
    const define = (): boolean => (handlers.ondefinition(), true);
    this.#extensions = [
      go,
      syntaxHighlighting(colours),
      theme,
      lineNumbers({ domEventHandlers: { click: (view, { from }) => (view.dispatch({ selection: { anchor: from } }), true) } }),
      highlightActiveLineGutter(),
      codeFolding({ preparePlaceholder: describeFold, placeholderDOM: foldLabel }),
      EditorView.lineWrapping,
      EditorState.tabSize.of(2),
      EditorState.readOnly.of(true),
      keymap.of([{ key: "Enter", run: (view) => this.#unfoldAtCaret(view) || define() }, { key: "F12", run: define }, ...standardKeymap]),
      EditorView.domEventHandlers({ click: ({ ctrlKey, metaKey }) => (ctrlKey || metaKey) && define() }),
      EditorView.updateListener.of(({ state, selectionSet }) => {
        const { head } = state.selection.main;
        if (selectionSet) handlers.oncaret(state.doc.lineAt(head).number, head);
      }),
      // By default, CodeMirror would also scroll the page, and on a phone move the stage out of sight.
      EditorView.scrollHandler.of((view, { head }, { y }) => {
        const { scrollDOM } = view;
        if (y === "start") scrollDOM.scrollTop = view.lineBlockAt(head).top - scrollDOM.clientHeight * this.#heightAbove;
        return y === "start";
      }),
      this.#marks.of([]),
    ];
    // The page's content security policy forbids style elements. In a shadow root, CodeMirror needs none.
    const root = host.attachShadow({ mode: "open" });
    this.#view = new EditorView({ parent: root, root });
  }

  show({ file, line, isOutlined, isKept, ran, ranElsewhere, folds }: Shown): void {
    const view = this.#view;
    const stays = isKept && file === this.#file && line === this.#line;
    this.#line = line;
    if (file !== this.#file) {
      if (this.#file) this.#states.set(this.#file, view.state);
      view.setState(this.#states.get(file) ?? EditorState.create({ doc: file.text, extensions: this.#extensions }));
      this.#file = file;
    }
    const { doc } = view.state;
    const ranHere = Decoration.line({ class: "ran" });
    const ranThere = Decoration.line({ class: "ran-elsewhere", attributes: { title: t("This line ran in another call") } });
    const marks = [...new Set([...ran, ...ranElsewhere])].map((each) => (ran.has(each) ? ranHere : ranThere).range(doc.line(each).from));
    const attributes = { "aria-label": t("Source of {file}", { file: file.name }), inputmode: "none", tabindex: "0" };
    const { from, text } = doc.line(line);
    if (isOutlined) marks.push(Decoration.line({ class: "current" }).range(from));
    const anchor = from + text.length - text.trimStart().length;
    // What there is to read of a function is below its first line.
    this.#heightAbove = text.startsWith("func ") ? 0.2 : 0.4;
    view.dispatch({ effects: this.#unfold(0, doc.length) });
    view.dispatch({
      selection: stays ? undefined : { anchor },
      effects: [
        this.#marks.reconfigure([EditorView.decorations.of(Decoration.set(marks, true)), EditorView.contentAttributes.of(attributes)]),
        ...folds.map(({ first, last }) => foldEffect.of({ from: doc.line(first).from, to: doc.line(last).to })),
        ...(stays ? [] : [EditorView.scrollIntoView(anchor, { y: "start" })]),
      ],
    });
    // Otherwise, the colours of a long file would come only when the browser is idle.
    forceParsing(view, doc.length, parseMillisMax);
  }

  focus(): void {
    this.#view.focus();
  }

  destroy(): void {
    this.#view.destroy();
  }

  #unfold(from: number, to: number): StateEffect<unknown>[] {
    const effects: StateEffect<unknown>[] = [];
    foldedRanges(this.#view.state).between(from, to, (start, end) => void effects.push(unfoldEffect.of({ from: start, to: end })));
    return effects;
  }

  #unfoldAtCaret(view: EditorView): boolean {
    const { head } = view.state.selection.main;
    const effects = this.#unfold(head, head);
    view.dispatch({ effects });
    return effects.length > 0;
  }
}
