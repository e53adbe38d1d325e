/** Which of its two views the tab Messages shows: the diagram of the latest election or command, or the timeline. */
import type { ActivityTraits } from "../../../session/activity";
import { contributions } from "../../../session/contributions.svelte";

class MessagesView {
  #choice = $state.raw<{ readonly activity: ActivityTraits; readonly isTimeline: boolean } | null>(null);

  /** Lessons, tests and the explanations of another program's logs are about a stretch of time, so they begin with the timeline. */
  readonly isTimeline = $derived.by(() => {
    const { activity } = contributions;
    if (this.#choice?.activity === activity) return this.#choice.isTimeline;
    return Boolean(activity.guided || activity.test || (activity.explanation && !activity.history?.isReplay));
  });

  /** The choice holds until the user goes to another place. */
  choose(isTimeline: boolean): void {
    this.#choice = { activity: contributions.activity, isTimeline };
  }
}

export const messagesView = new MessagesView();
