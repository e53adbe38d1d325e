/** Tries the examples of the help on a live cluster. tools/testing/examples.test.ts does so in simulations. */
import { expect, type Playground } from "./playground";

/** A balance needs stores that nobody has emptied, and a replacement a region that is not split. So these come before the others. */
function turnOf(line: string): number {
  const turn = ["balance", "replace"].findIndex((command) => line.startsWith(command));
  return turn < 0 ? 2 : turn;
}

/** What takes back an example that would disturb the next ones. */
function undoOf(line: string): string {
  if (line === "balance keep") return "balance off";
  return line.startsWith("balance without") ? line.replace("without", "with") : "";
}

/**
 * Sends each example that the open help offers, and returns them. The picture is behind the cluster, which may still be busy with the
 * previous example. So each has until the cluster accepts it, or the page stops offering it.
 */
export async function tryExamples(playground: Playground): Promise<string[]> {
  const { page, command } = playground;
  await playground.setSpeed(13);
  const examples = page.getByRole("region", { name: "Commands" }).getByRole("term");
  const refusal = page.getByRole("region", { name: "Client" }).getByRole("alert");
  await examples.first().waitFor();
  const sent: string[] = [];

  /** Returns the refusal, or "". */
  async function send(line: string): Promise<string> {
    await playground.send(line);
    await expect.poll(async () => (await command.inputValue()) === "" || (await refusal.count()) > 0, { intervals: [20] }).toBe(true);
    const refused = (await refusal.allInnerTexts()).join();
    // That is what the example with a chosen store is there to show.
    const isRedirect = line.startsWith("@") && refused.includes("not the leader");
    return refused && !isRedirect ? `${line}: ${refused}` : "";
  }

  async function sendExample(at: number): Promise<string> {
    const [line] = await examples.nth(at).getByRole("button").allInnerTexts();
    if (!line) return "";
    const refused = await send(line);
    if (refused) return refused;
    sent.push(line);
    if (undoOf(line)) await expect.poll(() => send(undoOf(line))).toBe("");
    return "";
  }

  const order = (await examples.allInnerTexts()).map((line, at) => ({ at, turn: turnOf(line) })).sort((a, b) => a.turn - b.turn);
  for (const { at } of order) await expect.poll(() => sendExample(at)).toBe("");
  return sent;
}
