<!-- Passes the open lesson on: as a link, as code for another page, or as a file. -->
<script lang="ts">
  import { msg, t } from "../../../i18n";
  import { decodeName } from "../../../lesson/lessonAddress";
  import { encodeLessonLink } from "../../../lesson/lessonLink";
  import { parseInline, plainText } from "../../../lesson/richText";
  import { formatRoute, lessonRoute } from "../../../model/navigation/route";
  import { offeredLink } from "../../../source/runs/shareLink";
  import { isStaticSite } from "../../../source/staticSite";
  import { address } from "../../session/navigation/address";
  import { dialogs } from "../../session/dialogs.svelte";
  import CopyField from "../../widgets/CopyField.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { download } from "../../widgets/download";
  import Rich from "../../widgets/Rich.svelte";
  import { embedCode } from "./embedCode";
  import { learn } from "./learn.svelte";
  import LinkField from "./LinkField.svelte";

  const fileNameLengthMax = 60;

  const isListed = $derived(learn.origin === "course");
  const title = $derived(plainText(parseInline(learn.lesson?.title ?? "")));
  const hasImageFiles = $derived(!isListed && /!\[[^\]\n]*\](?!\(\s*<?data:)/.test(learn.source));
  const { mistakes } = $derived(learn);

  /** Resolves with "" if the lesson is too long for a link. */
  async function makeHash(source: string): Promise<string> {
    if (isListed) return formatRoute(lessonRoute(learn.name));
    const hash = encodeLessonLink(source);
    // Of the two addresses, that for embedding is the longer.
    return (await offeredLink(hash, address.embedding)) && hash;
  }

  function save(): void {
    const words = [...title.replace(/[^\p{L}\p{N}]+/gu, " ").trim()].slice(0, fileNameLengthMax).join("");
    const name = isListed ? decodeName(learn.name) : words || "lesson";
    download(learn.source, "text/markdown", `${name}.md`);
  }
</script>

<Dialog bind:open={dialogs.shareLesson} title={t("Share this lesson")}>
  {#if learn.origin !== "link" && mistakes.length > 0}
    <p class="bad">
      {t("Your lesson still has a mistake in line {line}: {mistake}", { line: mistakes[0].line, mistake: mistakes[0].sentence })}
    </p>
  {/if}
  {#await makeHash(learn.source) then hash}
    {#if hash}
      {#if !isListed}<p>{t("The link contains the whole lesson, with its answers. After a change, send a new link.")}</p>{/if}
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
</Dialog>
