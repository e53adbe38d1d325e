<!-- Passes the open lesson on: as a link, as code for another page, or as a file. -->
<script lang="ts">
  import { msg, t } from "../../../i18n";
  import { decodeName } from "../../../lesson/lessonAddress";
  import { encodeLessonLink } from "../../../lesson/lessonLink";
  import { parseInline, plainText } from "../../../lesson/richText";
  import { withIncluded } from "../../../lesson/writeLesson";
  import { formatRoute, lessonRoute } from "../../../model/navigation/route";
  import { offeredLink } from "../../../source/runs/shareLink";
  import { isStaticSite } from "../../../source/staticSite";
  import { address } from "../../session/navigation/address";
  import { dialogs } from "../../session/dialogs.svelte";
  import { reportMissingPart } from "../../session/shell/controls.svelte";
  import CopyField from "../../widgets/CopyField.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { download, fileNameOf } from "../../widgets/download";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { embedCode } from "./embedCode";
  import { learn } from "./learn.svelte";
  import LinkField from "./LinkField.svelte";

  /** The dialog gives the version for students. */
  let isForStudents = $state(false);
  $effect(() => void (isForStudents &&= dialogs.shareLesson));
  const source = $derived(withIncluded(learn.source));
  const isListed = $derived(learn.origin === "course");
  const title = $derived(plainText(parseInline(learn.lesson?.title ?? "")));
  const hasImageFiles = $derived(!isListed && /!\[[^\]\n]*\](?!\(\s*<?data:)/.test(source));
  const { mistakes } = $derived(learn);

  /** Resolves with "" if the lesson is too long for a link. */
  async function makeHash(source: string): Promise<string> {
    if (isListed) return formatRoute(lessonRoute(learn.name));
    const hash = encodeLessonLink(source);
    // Of the two addresses, that for embedding is the longer.
    return (await offeredLink(hash, address.embedding)) && hash;
  }

  function save(): void {
    download(source, "text/markdown", `${isListed ? decodeName(learn.name) : fileNameOf(title) || "lesson"}.md`);
  }

  function grade(): void {
    dialogs.shareLesson = false;
    import("./openGrading").then(({ gradeLesson }) => gradeLesson(learn.source), reportMissingPart);
  }
</script>

<Dialog bind:open={dialogs.shareLesson} title={isForStudents ? t("Share as homework") : t("Share this lesson")}>
  {#if isForStudents}
    <LazyComponent wanted load={() => import("./ShareHomework.svelte")}>
      {#snippet children(ShareHomework)}<ShareHomework {hasImageFiles} />{/snippet}
    </LazyComponent>
  {:else}
    {#if learn.origin !== "link" && mistakes.length > 0}
      <p class="bad">
        {t("Your lesson still has a mistake in line {line}: {mistake}", { line: mistakes[0].line, mistake: mistakes[0].sentence })}
      </p>
    {/if}
    {#await makeHash(source) then hash}
      {#if hash}
        {#if !isListed && !learn.lesson?.isHomework}<p>
            {t("The link contains the whole lesson, with its answers. After a change, send a new link.")}
          </p>{/if}
        {#if hasImageFiles}<p>{t("It does not contain image files. Readers see an image’s description instead.")}</p>{/if}
        <LinkField label={t("Link to the lesson")} link={address.with(hash)} />
        <CopyField label={t("Code to embed it in a web page")} text={embedCode(address.embedding(hash), title)} action={t("Copy code")} />
        {#if !isStaticSite}
          <p class="muted">
            <Rich
              message={msg("This server must allow that page, as in <code>raftplay serve --allow-embed https://course.example</code>.")}
            />
          </p>
        {/if}
      {:else}
        <p role="status">{t("This lesson is too long for a link. Send it as a file, which your students drop on the page.")}</p>
      {/if}
      <div class="button-row">
        <button class={["btn", { primary: !hash }]} type="button" onclick={save}>{t("Save as a file")}</button>
      </div>
    {/await}
    {#if !learn.lesson?.isHomework}
      <section>
        <p>{t("As homework, it has no solutions and no right answers, and you grade what students hand in.")}</p>
        <div class="button-row">
          <button class="btn" type="button" onclick={() => (isForStudents = true)}>{t("Share as homework")}</button>
          <button class="btn" type="button" onclick={grade}>{t("Grade hand-ins")}</button>
        </div>
      </section>
    {/if}
  {/if}
</Dialog>

<style>
  section {
    display: grid;
    gap: 0.6rem;
    padding-top: 1rem;
    border-top: 1px solid var(--line);
  }
</style>
