import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { formatRoute, parseRoute } from "../model/navigation/route";
import { offeredLink } from "../source/runs/shareLink";
import { lessonBytesMax } from "./lesson";
import { decodeLessonLink, encodeLessonLink, packText } from "./lessonLink";

const text = `${readFileSync("public/lessons/en/12-figure-8.md", "utf8")}\n京都 🙂`;
const link = await encodeLessonLink(text);
const open = (hash: string): Promise<string> => decodeLessonLink((parseRoute(hash) as { link: string }).link);

test.each([
  ["as it is", link],
  ["at a step", `${link}/4`],
  ["wrapped", link.replace(/.{72}/g, "$&\r\n")],
  ["wrapped, and pasted into the address bar", link.replace(/.{72}/g, "$&%20")],
  ["quoted in a reply", link.replace(/.{70}/g, "$&%20%3E%20")],
  ["with a full stop and more words", `${link}. Have fun`],
  ["in angle brackets, with more words", `${link}> have fun`],
  ["escaped once more", encodeURIComponent(link)],
  ["with dashes for two hyphens, and escaped for Markdown", link.replaceAll("--", "—").replaceAll("_", "\\_")],
])("a link opens %s", async (_, hash) => {
  expect(await open(hash)).toBe(text);
});

test("the address keeps the step", () => {
  expect(parseRoute(`${link}/4`)).toEqual({ kind: "learn", name: "", step: 3, link });
  expect(formatRoute(parseRoute(`${link}/4`))).toBe(`${link}/4`);
});

test("a link that is cut off or has a wrong letter never opens another lesson", async () => {
  for (let at = "#lesson=".length; at < link.length - 2; at += 7) {
    await expect(open(link.slice(0, at))).rejects.toThrow("cut off or damaged");
    const changed = link.slice(0, at) + (link[at] === "A" ? "B" : "A") + link.slice(at + 1);
    expect(await open(changed).catch(() => text)).toBe(text);
  }
});

test("a lesson above the limit gets no link, and a link with one is refused", async () => {
  const largest = "x".repeat(lessonBytesMax);
  expect(await open(await encodeLessonLink(largest))).toBe(largest);
  expect(await offeredLink(encodeLessonLink(`${largest}x`), String)).toBe("");
  await expect(open(`#lesson=${await packText(largest.repeat(50))}`)).rejects.toThrow("more than the limit of 1 MiB");
});
