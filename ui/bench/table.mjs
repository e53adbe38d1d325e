/** The table that the benchmarks print. */

export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

/** Measures several times, one after the other. Returns the median of each figure that the function returns. */
export async function medians(rounds, measure) {
  const runs = [];
  while (runs.length < rounds) runs.push(await measure());
  return Object.fromEntries(Object.keys(runs[0]).map((figure) => [figure, median(runs.map((run) => run[figure]))]));
}

export function printRow(what, value, target = "", met = true) {
  const note = met ? "" : "  missed";
  console.log(`${what.padEnd(66)} ${String(value).padStart(12)} ${String(target).padStart(23)}${note}`);
}
