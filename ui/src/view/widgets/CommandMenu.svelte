<!-- A menu whose items can come from the definitions of commands. It is loaded on demand with them. -->
<script lang="ts" module>
  import * as menus from "../../model/command/menus";

  export type Menus = typeof menus;
</script>

<script lang="ts">
  import type { ComponentProps } from "svelte";
  import Menu from "./Menu.svelte";
  import type { MenuItem } from "./menuItem";

  interface Props extends Omit<ComponentProps<typeof Menu>, "items"> {
    items: (menus: Menus) => readonly MenuItem[];
  }

  const { items, ...rest }: Props = $props();
</script>

<Menu items={items(menus)} {...rest} />
