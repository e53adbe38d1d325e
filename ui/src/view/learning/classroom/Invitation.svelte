<!-- What a student needs to join, large enough for the last row. -->
<script lang="ts">
  import { generate } from "lean-qr";
  import { toSvgPath } from "lean-qr/extras/svg";
  import { t, tc } from "../../../i18n";
  import { address } from "../../session/navigation/address";
  import { invitationAddress } from "./invitationAddress";
  import { formatAlternatives } from "../../../model/words/format";

  interface Props {
    code: string;
    addresses: readonly string[];
  }

  const { code, addresses }: Props = $props();

  const { url, typed, others, isLocal } = $derived(invitationAddress(address.with(""), addresses));
  const qr = $derived(generate(`${url}#class=${code}`));
</script>

<div class="invitation">
  <svg viewBox="-4 -4 {qr.size + 8} {qr.size + 8}" role="img" aria-label={t("QR code with the address and the code")}>
    <rect x="-4" y="-4" width={qr.size + 8} height={qr.size + 8} />
    <path d={toSvgPath(qr)} />
  </svg>
  <dl>
    <dt class="muted">{t("Address")}</dt>
    <dd class="address" translate="no">{typed}</dd>
    <dt class="muted">{tc("of a class", "Code")}</dt>
    <dd class="code" translate="no">{code}</dd>
  </dl>
</div>
{#if others.length > 0}<p class="muted">{t("If that does not open, try {addresses}.", { addresses: formatAlternatives(others) })}</p>{/if}
{#if isLocal}<p class="muted">{t("This address only works on this computer. To invite other devices, open the page at an address that they can reach.")}</p>{/if}

<style>
  :global(dialog:has(.invitation)) {
    width: min(50rem, calc(100vw - 2rem));
  }

  .invitation {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 1rem 1.5rem;
  }

  svg {
    width: min(22rem, 100%);
    border-radius: 0.5rem;
  }

  rect {
    fill: #fff;
  }

  path {
    fill: #000;
  }

  dd {
    margin: 0 0 0.6rem;
    font-family: var(--mono);
    font-weight: 600;
    overflow-wrap: anywhere;
  }

  .address {
    font-size: 2rem;
  }

  .code {
    font-size: 4.5rem;
    line-height: 1.1;
    letter-spacing: 0.12em;
  }
</style>
