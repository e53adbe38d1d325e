/** What users can take away: pictures, animations, and data for other tools. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Locator } from "@playwright/test";
import { expect, test, violations, type Playground } from "./playground";

/** A leader acknowledges a write and crashes, and another one takes over. The same happens in each run. Returns when it began. */
async function failover(playground: Playground): Promise<number> {
  await playground.open();
  await playground.until("a store leads");
  const leader = await playground.leaderName();
  await playground.until("entry 1 is committed");
  const start = Number(/t = ([\d.]+) s/.exec((await playground.page.getByText(/^t = /).textContent()) ?? "")?.[1]);
  await playground.order("put city Oslo");
  await playground.until("entry 2 is committed");
  await playground.order(`crash ${leader}`);
  await playground.until("a store leads");
  await playground.order("put city Kyoto");
  await playground.until("entry 4 is committed");
  return start;
}

async function share(playground: Playground, part: string): Promise<Locator> {
  await playground.button("Share").click();
  const dialog = playground.page.getByRole("dialog", { name: "Share this run" });
  await dialog.getByText(part, { exact: true }).click();
  return dialog;
}

/** Clicks a button, and returns the path of the file that it downloads. */
async function download(dialog: Locator, button: string): Promise<string> {
  const started = dialog.page().waitForEvent("download");
  await dialog.getByRole("button", { name: button, exact: true }).click();
  return (await started).path();
}

test("a picture has the last step on its stage, in its log table and in its description", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("put city Lima");
  await playground.button("Step").click({ clickCount: 2 });
  await playground.sentence.getByText("confirms").waitFor();
  const dialog = await share(playground, "Picture");
  await dialog.getByRole("combobox", { name: "Format" }).selectOption("SVG");
  const svg = readFileSync(await download(dialog, "Download picture"), "utf8");
  const found = await page.evaluate((source) => {
    // A viewer with another font.
    const picture = document.body.appendChild(new DOMParser().parseFromString(source, "image/svg+xml").documentElement);
    const texts = [...picture.querySelectorAll("text")];
    const words = texts.find((text) => text.textContent === "counts S2 for #2")!;
    words.setAttribute("font-family", "monospace");
    const label = words.parentElement!.querySelector("rect")!;
    const halos = [...picture.querySelectorAll("rect[stroke-width='3'][fill='none']")];
    return {
      description: picture.querySelector("desc")!.textContent,
      overhang: words.getBoundingClientRect().right - label.getBoundingClientRect().right,
      markedRows: halos.map((halo) => halo.parentElement!.querySelector("text")!.textContent),
    };
  }, svg);
  expect(found.description).toContain("Last step: S2 to S1: has #2; S1: counts S2 for #2. S1: #2 Lima 2 of 5 confirmed, needs 3.");
  expect(found.description).toContain("S3: in its log: #2 Lima.");
  expect(found.overhang).toBeLessThan(0);
  expect(found.markedRows).toEqual(["S2"]);
});

test("a picture, data and an animation of a failover can be downloaded", async ({ playground, page }) => {
  const start = await failover(playground);
  const dialog = await share(playground, "Picture");
  expect(await violations(page, { part: "dialog[open]" })).toEqual([]);
  await dialog.getByRole("textbox", { name: "Caption" }).fill("After <the> failover\x1b\uffff");
  const caption = "After <the> failover\ufffd\ufffd";
  await dialog.getByRole("combobox", { name: "Format" }).selectOption("SVG");
  for (const [subject, says] of [
    ["Stage", /leads in term 2\..*S\d: down\./],
    ["Messages", /^Latest .*S\d → S\d: /],
    ["Timeline", /^The messages of .* S\d leads term 2/],
  ] as const) {
    await dialog.getByRole("combobox", { name: "Show" }).selectOption(subject);
    await expect(dialog.getByRole("img")).toHaveAttribute("alt", says);
    const svg = readFileSync(await download(dialog, "Download picture"), "utf8");
    // Other programs know neither the page's style sheets nor its variables.
    expect(svg).not.toMatch(/class=|style=|var\(|NaN|undefined/);
    // The messages in flight have their labels.
    if (subject === "Stage") expect(svg).toMatch(/>(append|has #\d+|#\d+ is committed)</);
    const found = await page.evaluate((text) => {
      const picture = new DOMParser().parseFromString(text, "image/svg+xml");
      const ids = new Set([...picture.querySelectorAll("[id]")].map((e) => e.id));
      const missing = [...text.matchAll(/url\(#([^)]*)\)/g)].filter(([, id]) => !ids.has(id));
      return { errors: picture.querySelectorAll("parsererror").length, title: picture.querySelector("title")?.textContent, missing: missing.length, texts: [...picture.querySelectorAll("text")].map((t) => t.textContent) };
    }, svg);
    expect(found).toMatchObject({ errors: 0, missing: 0, title: caption });
    expect(found.texts).toEqual(expect.arrayContaining(["S1", "S5", caption]));
    if (subject === "Stage") expect(found.texts).toEqual(expect.arrayContaining(["t2 empty", "match, next"]));
  }

  // The command line exports the same, and the rest of the last step.
  await dialog.getByText("Link", { exact: true }).click();
  const run = await download(dialog, "Export run");
  await dialog.getByText("Data", { exact: true }).click();
  for (const [label, format] of [
    ["Sequence diagram for Mermaid", "mermaid"],
    ["Events as JSON Lines", "json"],
  ]) {
    await dialog.getByRole("combobox", { name: "Format" }).selectOption(label);
    const exported = readFileSync(await download(dialog, "Download data"), "utf8");
    const traced = execFileSync("../bin/raftplay", ["trace", run, "--format", format], { encoding: "utf8", maxBuffer: 1 << 26 });
    expect(exported).toContain("Kyoto");
    expect(traced.slice(0, exported.length)).toBe(exported);
  }

  await dialog.getByText("Animation", { exact: true }).click();
  await dialog.getByRole("textbox", { name: "From" }).fill(String(start));
  await dialog.getByRole("textbox", { name: "Caption" }).fill("The leader crashes, and another store takes over");
  await dialog.getByRole("combobox", { name: "Speed" }).selectOption("2×");
  const announced = Number(/will be ([\d.]+) s long/.exec((await dialog.getByText("The animation will be").textContent()) ?? "")?.[1]);
  const gif = readFileSync(await download(dialog, "Download animation"));
  const { frames, seconds } = await page.evaluate(async (base64) => {
    const decoder = new ImageDecoder({ data: Uint8Array.from(atob(base64), (c) => c.charCodeAt(0)), type: "image/gif" });
    await decoder.tracks.ready;
    await decoder.completed;
    const frames = decoder.tracks.selectedTrack!.frameCount;
    let micros = 0;
    for (let i = 0; i < frames; i++) micros += (await decoder.decode({ frameIndex: i })).image.duration ?? 0;
    return { frames, seconds: micros / 1e6 };
  }, gif.toString("base64"));
  expect(frames).toBeGreaterThan(10);
  // The last frame stays for two seconds.
  expect(seconds).toBeCloseTo(announced + 1.95, 0);
  expect(gif.length).toBeLessThan(1_500_000);
});
