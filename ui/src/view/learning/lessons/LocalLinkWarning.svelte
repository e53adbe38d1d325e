<!-- Says so if the links of this page are of no use to other people. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { address } from "../../session/navigation/address";
</script>

{#if address.isLocal()}
  <p class="wait">
    {t(
      "This address works only on your computer. For others, replace the part before # with the address of a raftplay that they can reach.",
    )}
  </p>
{/if}
