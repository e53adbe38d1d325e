<script lang="ts">
  import { msg, t } from "../../../i18n";
  import { joinSentences } from "../../../model/words/format";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { dialogs } from "../dialogs.svelte";
  import { preferences } from "../preferences.svelte";
  import { contributions } from "../contributions.svelte";
  import { onScreen } from "../onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import WholeFlags from "../../widgets/WholeFlags.svelte";
  import { shortcutHelp } from "./keyboardShortcuts";
</script>

<Dialog bind:open={dialogs.keys} title={t("Keyboard shortcuts and help")}>
  {#if !onScreen.isInferred}
    <p>
      {t("Each circle is a store. Its colour shows its role, its ring is its election timer, and beside it are its values. Double-click it to look inside. The shapes between the stores are messages. Point at a term with a dotted underline for an explanation.")}
    </p>
    <p>
      {t("Logs has a row for each store and a cell for each entry, coloured by term and filled once its store knows that it is committed. More controls, next to Tick, unfolds smaller steps, the speed and branches. Search finds everything else.")}
    </p>
    <p>
      <Rich message={msg("The tab Regions shows the regions. Each has its own keys, log, leader and members. To split a region, type <code>split m</code>. To see what you can do with a store, a link or a message, click it. You can also type commands: <code>help</code> lists them.")} />
    </p>
    <p>
      {joinSentences([
        onScreen.lacks(Capability.CHANGE_NETWORK)
          ? t("If the server runs the cluster and you are its operator, you can start load, add, crash or pause stores, and cut or slow down links.")
          : t("You can cut, clog or slow down each direction of a link, crash or pause stores, and hold or drop messages."),
        t("On the stage, a gap in a link means that it is cut, two bars mean held or paused, a dial means a wrong clock, and a bolt means a scheduled crash. You can repair all faults in the list of faults."),
      ])}
    </p>
    <p><WholeFlags text={t("In a class, students follow your page and vote on their own phones. To teach one, start the server with “raftplay serve --classroom”, and press Classroom.")} /></p>
  {/if}
  <table>
    <tbody>
      {#each shortcutHelp().filter(({ needsOurStores }) => !needsOurStores || !onScreen.isInferred) as { keys, does }, at (at)}
        <tr>
          <td>{#each keys as key (key)}<kbd>{key}</kbd>{" "}{/each}</td>
          <td>{does}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  <label class="option">
    <input type="checkbox" checked={!preferences.keysOff} onchange={(e) => preferences.setKeysOff(!e.currentTarget.checked)} />
    {t("Enable single-key shortcuts")}
  </label>
  <p class="muted">
    {joinSentences([contributions.words.about, onScreen.hello && t("Version {version}.", { version: onScreen.hello.version })])}
  </p>
</Dialog>

<style>
  td:first-child {
    width: 9rem;
    white-space: nowrap;
  }

  td {
    font-family: var(--font);
    font-size: 1rem;
  }

  label {
    gap: 0.55rem;
  }
</style>
