/** Measures what the panel of rules costs: nothing while it is closed and no rule is changed. */
import { execFileSync } from "node:child_process";
import { playback } from "./page.mjs";
import { medians, printRow } from "./table.mjs";

const shareMin = 0.98;

function simulationMillis(program) {
  const start = performance.now();
  execFileSync(program, ["sim", "run", "--seed", "7", "--workload", "registers", "--for", "10m"]);
  return performance.now() - start;
}

const workOf = async (browser, url) => (await playback(browser, url)).workMillisPerSecond;

/** before: the program of another commit with the address of its page, or null. The two take turns. */
export async function measureRules(browser, url, before, rounds) {
  const { open, kept } = await medians(rounds, async () => {
    const earlier = before ? await workOf(browser, before.url) : NaN;
    const closed = await workOf(browser, url);
    return { open: (await workOf(browser, `${url}#rules`)) / closed, kept: earlier / closed };
  });
  printRow("playback with Rules open: main-thread work, as a multiple of that without", open.toFixed(2));
  if (!before) return;
  printRow("playback with Rules closed: speed, as a share of that before", kept.toFixed(2), String(shareMin), kept >= shareMin);
  const { simulation } = await medians(5 * rounds, () => ({
    simulation: simulationMillis(before.program) / simulationMillis("../bin/raftplay"),
  }));
  printRow(
    "simulation without a changed rule: speed, as a share of that before",
    simulation.toFixed(2),
    String(shareMin),
    simulation >= shareMin,
  );
}
