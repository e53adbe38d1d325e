/** Resolves when a condition on reactive state holds. */
export async function until(holds: () => boolean): Promise<void> {
  let stop = (): void => {};
  await new Promise<void>((resolve) => {
    stop = $effect.root(() => {
      $effect(() => void (holds() && resolve()));
    });
  });
  stop();
}
