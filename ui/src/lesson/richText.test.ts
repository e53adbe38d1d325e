import { expect, test } from "vitest";
import { imageAddress, linkAddress } from "./lessonAddress";
import { parseBlocks, parseInline, type RichElement, type RichNode } from "./richText";

/** Elements are written as tag(children). */
const outline = (nodes: readonly RichNode[]): string =>
  nodes.map((node) => (typeof node === "string" ? node : `${node.tag}(${outline(node.children)})`)).join("");

test.each([
  ["**a** *b* `*c*` ~~d~~ ***e***", "p(strong(a) em(b) code(*c*) s(d) em(strong(e)))"],
  ["2 * 3 * 4, a_b_c, 1 < 2, ~5 s, C:\\new, my-lesson.md", "p(2 * 3 * 4, a_b_c, 1 < 2, ~5 s, C:\\new, my-lesson.md)"],
  ["\\*a\\* &amp; &rarr; &#65;", "p(*a* & → A)"],
  ["<script>alert(1)</script> <img src=x onerror=a>", "p(<script>alert(1)</script> <img src=x onerror=a>)"],
  ["是*“领导者”*的", "p(是em(“领导者”)的)"],
  ["See www.example.org/a, https://example.org.", "p(See a(www.example.org/a), a(https://example.org).)"],
  ["1. a\n   - b", "ol(li(aul(li(b))))"],
  ["| a |\n|---|\n| ![*b*](b.png) |", "table(thead(tr(th(a)))tbody(tr(td(img(b)))))"],
  ["a  \nb\nc", "p(abr()b c)"],
])("%j is shown as %s", (text, want) => {
  expect(outline(parseBlocks(text))).toBe(want);
});

function addressOf(target: string): string {
  const link = parseInline(`[a](${target})`).find((node): node is RichElement => typeof node !== "string");
  return linkAddress(link?.attributes.href ?? "");
}

test.each([
  ["https://example.org/a.md", "https://example.org/a.md"],
  ["mailto:a@example.org", "mailto:a@example.org"],
  ["05-tie.md#3", "#learn/05-tie/3"],
  ["<./Week 3 (a).MD>", "#learn/Week%203%20(a)"],
  ["README.md", "#learn"],
])("a link to %s leads to %s", (target, want) => {
  expect(addressOf(target)).toBe(want);
});

test.each([
  "javascript:alert(1)",
  "JaVaScRiPt:alert(1)//a.md",
  "java&#9;script:alert(1)",
  "&#106;avascript&colon;alert(1)",
  "< javascript:alert(1)>",
  "&#1;javascript:alert(1)",
  "vbscript:a",
  "data:text/html,a",
  "data:image/png;base64,AA",
  "file:///a.md",
  "//example.org/a.md",
  "../a.md",
  "notes.pdf",
])("a link to %s stays text", (target) => {
  expect(addressOf(target)).toBe("");
});

test.each([
  ["./img/a%20(1).png?raw=true", "lessons/en/img/a%20(1).png"],
  ["img/Dropped.PNG", "data:dropped"],
  ["data:image/png;base64,AA", "data:image/png;base64,AA"],
  ["https://example.org/a.png", ""],
  ["%2E%2E/a.png", ""],
  ["/api/a.png", ""],
])("the image %s is at %j", (src, want) => {
  expect(imageAddress(src, new Map([["dropped.png", "data:dropped"]]))).toBe(want);
});
