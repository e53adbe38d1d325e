<!-- The way into a class. If the server has no classes, the list of lessons has the button, which says how to get them. Everything else is loaded when it is needed. -->
<script lang="ts" module>
  import { noWords, t, type Wording } from "../../../i18n";
  import { loadAdvice } from "../../../source/staticSite";
  import { extensions } from "../../session/extensions";
  import { notices } from "../../session/notices.svelte";

  let classroom = $state.raw<typeof import("./ClassView.svelte").classroom | null>(null);

  /**
   * Joins the class with a code, or returns to that of this tab. asks: otherwise it returns to that of a closed tab, or offers to join one.
   * Resolves with a sentence if it fails.
   */
  export async function enterClass(code: string, asks = true): Promise<Wording> {
    const part = await import("./ClassView.svelte").catch(() => null);
    if (!part) return () => joinSentences([t("The classroom could not be loaded."), loadAdvice()]);
    if (!classroom) extensions.use({ badge: part.default, notice: part.ClassNotices, belowStage: part.QuestionBelowStage });
    classroom = part.classroom;
    classroom.enter(code, asks);
    return noWords;
  }
</script>

<script lang="ts">
  import { onMount } from "svelte";
  import { address } from "../../session/navigation/address";
  import { router } from "../../session/navigation/router.svelte";
  import { joinSentences } from "../../../model/words/format";
  import { formatRoute, lessonRoute } from "../../../model/navigation/route";
  import { wasInClass } from "./classOfTab";
  import { serverClasses } from "./serverClasses";

  /** The browser's history has the addresses that a page had in a class. */
  const isOfClass = /^#(teacher|class)(\/|$)/.test(address.hash());
  let allowed = $state<boolean>();
  const explains = $derived(allowed === false && formatRoute(router.route) === formatRoute(lessonRoute()));

  onMount(async () => {
    const classes = await serverClasses();
    allowed = classes?.isAllowed;
    // Somebody who opens the page during a class probably wants to join it, unless the address names something else.
    if (classes?.isOpen && !classroom) void open(!router.wasLinked || isOfClass);
    // A server that was restarted has no class until its teacher's page is back.
    else if (allowed && wasInClass() && !classroom) void open(false);
  });

  async function open(asks: boolean): Promise<void> {
    const sentence = await enterClass("", asks);
    if (sentence()) notices.error(sentence);
  }

  function explain(): void {
    notices.inform(() => t("In a class, students follow your page and vote on their own phones. To teach one, start the server with “raftplay serve --classroom”, and press Classroom."));
  }
</script>

{#if allowed && !classroom?.role}<button class="btn" type="button" aria-haspopup="dialog" onclick={() => open(true)}>{t("Classroom")}</button>{/if}
{#if explains}
  <button class="btn" type="button" onclick={explain}>{t("Classroom")}</button>
{/if}
