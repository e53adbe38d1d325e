import type { Dropped } from "./chosenFiles";

/** The files and folders of a drop. The browser gives them only during the event. */
export function listDropped({ dataTransfer }: DragEvent): Dropped[] {
  const items = [...(dataTransfer?.items ?? [])].filter(({ kind }) => kind === "file");
  return items.map((item) => ({ file: item.getAsFile(), entry: item.webkitGetAsEntry() }));
}
