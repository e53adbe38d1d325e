<!-- The commands that the current source supports, and those it does not, with the reason. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { waitCommand } from "../../../lesson/lesson";
  import { helpFor, offeredCommands } from "../../../lesson/offeredCommands";
  import { conditionGroups } from "../../../model/command/conditions";
  import { fitExamples } from "../../../model/command/examples";
  import { commandManual, type CommandHelp } from "../../../model/command/help";
  import { nextStoreId } from "../../../model/command/limits";
  import { withRemark } from "../../../model/words/format";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";

  interface Props {
    ontry: (line: string) => void;
  }
  const { ontry }: Props = $props();

  const fit = $derived.by(() => {
    const { cluster, regionId, playing, storesMax } = onScreen;
    return fitExamples({ cluster, regionId, nextStoreId: nextStoreId({ storeIds: cluster.stores.map(({ id }) => id), storesMax }), isPaused: !playing });
  });
  const manual = $derived(commandManual((capability) => !onScreen.lacks(capability)));
  const task = $derived(contributions.focus.step?.task);
  const groups = $derived.by(() => {
    if (!task) return manual.groups;
    const all = manual.groups.flatMap((group) => group.commands);
    const needed = offeredCommands(task).flatMap((command) => helpFor(command, all));
    const wait: CommandHelp = { usage: waitCommand, template: waitCommand, does: t("lets time pass until something happens that you may want to react to") };
    return [{ title: t("Commands for this task"), commands: [...new Set(needed), wait] }, ...manual.groups];
  });
</script>

<div>
  <p class="muted">{onScreen.isSimulated ? t("Click an example to send it.") : t("Click an example to send it. One that changes the cluster first appears in the command line.")}</p>
  {#each groups as group, at (at)}
    <h3>{group.title}</h3>
    <dl>
      {#each group.commands as help (help.usage)}
        {const { line, obstacle } = $derived(fit(help.template, help.when))}
        <dt class="mono" translate="no">
          {#if obstacle}<WholeFlags text={line} />{:else}<button class="as-link" type="button" onclick={() => ontry(line)}><WholeFlags text={line} /></button>{/if}
        </dt>
        <dd class="muted"><WholeFlags text={withRemark(help.does, obstacle && t("not possible now: {obstacle}", { obstacle }))} /></dd>
      {/each}
    </dl>
  {/each}
  {#if !onScreen.lacks(Capability.WATCH)}
    {#each conditionGroups as group, at (at)}
      <h3>{t("Conditions: {topic}", { topic: group.title.toLowerCase() })}</h3>
      <dl>
        {#each group.conditions as { examples, means } (examples[0])}
          <dt class="mono" translate="no">{examples.join(" · ")}</dt>
          {#if means}<dd class="muted">{means}</dd>{/if}
        {/each}
      </dl>
    {/each}
  {/if}
  {#if manual.refused.length > 0}
    <h3>{t("Not available here")}</h3>
    <dl>
      {#each manual.refused as { reason, usages } (reason)}
        <dt class="muted"><WholeFlags text={reason} /></dt>
        <dd class="mono muted" translate="no"><WholeFlags text={usages.join(" · ")} /></dd>
      {/each}
    </dl>
  {/if}
</div>

<style>
  dl {
    overflow-wrap: anywhere;
  }

  h3 {
    margin: 0.5rem 0 0.25rem;
    font-size: 1rem;
    font-weight: 600;
  }

  button {
    text-align: left;
  }

  dd {
    margin: 0 0 0.35rem;
  }
</style>
