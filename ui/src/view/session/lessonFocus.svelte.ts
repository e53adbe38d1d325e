/** What a lesson shows of the page. Outside lessons, everything is shown and nothing is dimmed. */
import type { Named, PanelName, Part, Step } from "../../lesson/lesson";

class LessonFocus {
  /** null: no lesson is open. */
  step = $state.raw<Step | null>(null);
  /** null: all panels. */
  panels = $state.raw<ReadonlySet<PanelName | "commands"> | null>(null);
  /** The parts of the stage that are not dimmed; empty: all of them. */
  pointsAt = $state.raw<readonly Part[]>([]);
  /** The stores, entries and values that the step's text names. They are in the picture, and never dimmed. */
  named = $state.raw<readonly Named[]>([]);
  /** What is written next to stores. */
  notes = $state.raw<ReadonlyMap<number, string>>(new Map());
  /** Whose device runs each store of a class's cluster; empty: none is shown. */
  owners = $state.raw<ReadonlyMap<number, string>>(new Map());
  /** The stores of a class's cluster that only their devices can start again. */
  awaitDevices = $state.raw<readonly number[]>([]);

  /** A command that is typed in for the reader. */
  typed = $state("");

  /** Reports whether a store has left the class's cluster. It is only shown while it still runs. */
  hasLeft(storeId: number): boolean {
    return this.owners.size > 0 && !this.owners.has(storeId);
  }

  shows(panel: PanelName | "commands"): boolean {
    return this.panels === null || this.panels.has(panel);
  }
}

export const lessonFocus = new LessonFocus();
