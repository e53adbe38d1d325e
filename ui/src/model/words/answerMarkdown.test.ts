import { create } from "@bufbuild/protobuf";
import MarkdownIt from "markdown-it";
import { describe, expect, it } from "vitest";
import { AnswerSchema } from "../../pb/etcdpb/v1/etcdpb_pb";
import { textParts } from "./adviceText";
import { answerMarkdown } from "./answerMarkdown";

describe("the answer as Markdown", () => {
  it("has the findings with their evidence and advice, and the notes", () => {
    const evidence = [
      { time: "09:00:01.000", file: "m1.log", line: 7n, text: "slow fdatasync took=2.4s" },
      { file: "m1.log", line: 9n, text: "has ```` in it" },
    ];
    const advice = ["Run `fio --name=wal_test`. See https://etcd.io/docs/latest/tuning/#disk."];
    const findings = [{ text: "At 09:00:01, m1 was slow.", evidence, advice }, { text: "Nothing else." }];
    expect(answerMarkdown(create(AnswerSchema, { findings, notes: ["There is no log of m2."] })).split("\n\n")).toEqual([
      "### What the logs show, according to raftplay",
      "**1.** At 09:00:01, m1 was slow.",
      "`````text\n09:00:01.000  m1.log:7  slow fdatasync took=2.4s\nm1.log:9  has ```` in it\n`````",
      "What to do next:",
      `- ${advice[0]}`,
      "**2.** Nothing else.",
      "**Notes**",
      "- There is no log of m2.\n",
    ]);
  });

  it("lets nothing from logs become markup, a link or a mention", () => {
    const words = ["`", "``", "```", " ", "\n", "\r", "\\", "- ", "1. ", "# ", "@team", "#12", "<img src=x>", "[a](b)", "*a*", "&lt;"];
    words.push("https://example.com/", "www.example.com", "~~~", "|", "_a_");
    const markdown = new MarkdownIt({ html: true });
    for (const text of words.flatMap((a) => words.flatMap((b) => words.map((c) => `${a}${b}${c}x`)))) {
      const findings = [{ text, evidence: [{ file: text, text }], advice: [text] }];
      const html = markdown.render(answerMarkdown(create(AnswerSchema, { findings }))).replace(/<code[^>]*>[^<]*<\/code>/g, "");
      expect(html.match(/<\w+|[@#]|example/g)?.join(""), text).toBe("<h3<p<strong<pre<p<ul<li");
    }
  });
});

describe("advice", () => {
  it.each([
    ["https://tikv.org/docs/", true],
    ["https://github.com/etcd-io/etcd/issues/1", true],
    ["https://github.com/etcd-io/../other", false],
    ["https://github.com/etcd-io-other", false],
    ["https://etcd.io.example.com/", false],
    ["https://etcd.io@example.com/", false],
    ["https://10.0.0.1:2380", false],
  ])("links to %s: %s", (url, isLink) => {
    expect(textParts(`See (${url}).`, true)[1]).toEqual({ kind: isLink ? "link" : "words", text: url });
    expect(textParts(url, false)).toEqual([{ kind: "words", text: url }]);
  });
});
