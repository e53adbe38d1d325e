/** Tries the examples of the help on a live cluster. tools/testing/examples.test.ts does so in simulations. */
import { expect, type Playground } from "./playground";

/**
 * Sends each example that the open help offers, from the top, and returns those that were sent. The picture is behind the cluster, which may still be
 * busy with the previous example. So each has until the cluster accepts it, or the page stops offering it.
 */
export async function tryExamples(playground: Playground): Promise<string[]> {
  const { page, command } = playground;
  await playground.setSpeed(13);
  const examples = page.getByRole("region", { name: "Commands" }).getByRole("term");
  await examples.first().waitFor();
  const sent: string[] = [];

  /** Returns the refusal, or "". */
  async function send(at: number): Promise<string> {
    const [line] = await examples.nth(at).getByRole("button").allInnerTexts();
    if (!line) return "";
    await playground.send(line);
    const refusal = page.getByRole("region", { name: "Client" }).getByRole("alert");
    await expect.poll(async () => (await command.inputValue()) === "" || (await refusal.count()) > 0, { intervals: [20] }).toBe(true);
    const refused = (await refusal.allInnerTexts()).join();
    // That is what the example with a chosen store is there to show.
    if (refused && !(line.startsWith("@") && /not the leader/.test(refused))) return `${line}: ${refused}`;
    sent.push(line);
    return "";
  }

  const total = await examples.count();
  for (let at = 0; at < total; at++) await expect.poll(() => send(at)).toBe("");
  return sent;
}
