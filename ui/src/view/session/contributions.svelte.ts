/** What the activity and its extensions bring to the page. Any panel may read it, and nothing in it changes anything. */
import type { PanelName } from "../../lesson/lesson";
import { noFocus, simulatedWords, type ActivityTraits, type Contribution } from "./activity";
import { current } from "./current.svelte";

class Contributions {
  readonly activity = $derived<ActivityTraits>(current.activity);
  readonly words = $derived(this.activity.words ?? simulatedWords);
  readonly focus = $derived(this.of("focus") ?? noFocus);
  /** A question is open, which the picture must not answer. */
  readonly isAsking = $derived(this.focus.isAsking || Boolean(this.of("isAsking")));
  /** The run is the user's own, so a search or random faults may change it. */
  readonly offersSearch = $derived(this.activity.ownsRun === true && !this.of("follows"));

  /** The newest comes first. */
  allWith(key: "badge" | "notice"): Contribution[] {
    return current.parts.filter((part) => part[key]).reverse();
  }

  of<Key extends keyof Contribution>(key: Key): Contribution[Key] {
    return current.last(key);
  }

  /** Reports whether the focus leaves room for a panel. */
  shows(panel: PanelName | "commands"): boolean {
    return this.focus.panels?.has(panel) ?? true;
  }
}

export const contributions = new Contributions();
