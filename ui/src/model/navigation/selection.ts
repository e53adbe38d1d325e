/** What the user has selected or points at. All views share one selection and one hover. */
export type Selection =
  | { readonly kind: "none" }
  | { readonly kind: "store"; readonly id: number }
  | { readonly kind: "message"; readonly id: number }
  /** Both directions between two stores; a is the smaller id. */
  | { readonly kind: "link"; readonly a: number; readonly b: number }
  /** storeId 0: on all stores. */
  | { readonly kind: "entry"; readonly storeId: number; readonly regionId: number; readonly index: number }
  /** A value, wherever it is: at a store, in an entry or with the client. It can only be pointed at. */
  | { readonly kind: "value"; readonly text: string }
  | { readonly kind: "event"; readonly seq: number }
  | { readonly kind: "operation"; readonly id: number };

/** The events that explain something, and what they are about. While it is shown, the stage dims everything else. */
export interface Trace {
  readonly seqs: readonly number[];
  readonly storeIds: ReadonlySet<number>;
  readonly messageIds: ReadonlySet<number>;
}

export const noSelection: Selection = { kind: "none" };

export function isSameSelection(a: Selection, b: Selection): boolean {
  switch (a.kind) {
    case "none":
      return b.kind === "none";
    case "store":
      return b.kind === "store" && a.id === b.id;
    case "message":
      return b.kind === "message" && a.id === b.id;
    case "link":
      return b.kind === "link" && a.a === b.a && a.b === b.b;
    case "entry":
      return b.kind === "entry" && a.storeId === b.storeId && a.regionId === b.regionId && a.index === b.index;
    case "value":
      return b.kind === "value" && a.text === b.text;
    case "event":
      return b.kind === "event" && a.seq === b.seq;
    case "operation":
      return b.kind === "operation" && a.id === b.id;
  }
}
