/** Which menu has a control that the page does not show at first. */
const inPageMenu = ["Scenes", "Can this happen?", "Enter logs", "Your runs", "Present", "Make a lesson", "Edit the lesson", "Explain logs"];
const inClusterMenu = ["Partition…", "Heal all", "Add store", "Start load", "Stop load", "Keys"];

export function menuOf(name: unknown): "Menu" | "Cluster" | undefined {
  if ([...inPageMenu, "Keyboard shortcuts and help"].includes(name as string)) return "Menu";
  return inClusterMenu.includes(name as string) ? "Cluster" : undefined;
}
