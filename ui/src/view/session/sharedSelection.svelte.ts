import { noSelection, isSameSelection, type Selection, type Trace } from "../../model/navigation/selection";

/** The one selection and the one hover that all views share. */
class SharedSelection {
  selected = $state.raw<Selection>(noSelection);
  hovered = $state.raw<Selection>(noSelection);

  /** What the details of the selection show. */
  details = $state<"properties" | "why" | "quorum">("properties");
  /** The store whose inside takes the place of the stage; 0: none. */
  opened = $state(0);
  trace = $state.raw<Trace | null>(null);

  select(selection: Selection): void {
    if (isSameSelection(this.selected, selection)) return;
    this.selected = selection;
    this.details = "properties";
  }

  hover(selection: Selection): void {
    if (!isSameSelection(this.hovered, selection)) this.hovered = selection;
  }
}

export const sharedSelection = new SharedSelection();
