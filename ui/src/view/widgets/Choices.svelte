<!-- Radio buttons in a row, for a few short choices. -->
<script lang="ts" generics="Value extends string | number">
  interface Props {
    label: string;
    choices: readonly { readonly value: Value; readonly name: string }[];
    value: Value;
  }
  let { label, choices, value = $bindable() }: Props = $props();
  const id = $props.id();
</script>

<fieldset>
  <legend>{label}</legend>
  <div>
    {#each choices as choice (choice.value)}
      <label class={["btn", { primary: choice.value === value }]}>
        <input type="radio" name={id} checked={choice.value === value} onchange={() => (value = choice.value)} />
        {choice.name}
      </label>
    {/each}
  </div>
</fieldset>

<style>
  legend {
    margin-bottom: 0.4rem;
    padding: 0;
  }

  div {
    display: flex;
    flex-wrap: wrap;
    gap: 0.3rem;
  }

  label {
    position: relative;
    min-width: 2.45rem;
    padding-inline: 0.6rem;
  }

  /* It covers its label, so that it is what the pointer and the focus ring meet. */
  input {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    margin: 0;
    border-radius: inherit;
    appearance: none;
    cursor: pointer;
  }

  @media (forced-colors: active) {
    input:checked {
      border: 3px solid Highlight;
    }
  }
</style>
