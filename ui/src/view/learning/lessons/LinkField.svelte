<!-- A link to a lesson or a solution, with what its sender should know about it. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { lessonLinkLengthMax } from "../../../lesson/lessonLink";
  import { address } from "../../session/navigation/address";
  import CopyField from "../../widgets/CopyField.svelte";

  const { label, link }: { label: string; link: string } = $props();
</script>

<CopyField {label} text={link} action={t("Copy link")} isPrimary />
{#if link.length > lessonLinkLengthMax}
  <p class="wait">{t("This link is very long, and a mail program may cut it. Send it in a text file.")}</p>
{/if}
{#if address.isLocal()}
  <p class="wait">
    {t(
      "This address works only on your computer. For others, replace the part before # with the address of a raftplay that they can reach.",
    )}
  </p>
{/if}
