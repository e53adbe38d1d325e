import { equals } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { RaftCommandRequestSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { formatRequest } from "../state/requests";
import { parseCommand, type CommandLimits } from "./parseCommand";
import { classCode } from "./typedText";
import { parseDuration, parsePercent } from "./units";

test.each([
  " cjdth ",
  "cj dth",
  "CJ-DTH",
  "cj\u00a0dth",
  "ｃｊ\u3000ｄｔｈ",
  "ＣＪーＤＴＨ。",
  "c\u200bjd\u00adth\ufeff",
  "Cjdth.",
  "“CJ–DTH”!",
])("the class code %j is CJDTH", (typed) => expect(classCode(typed)).toBe("CJDTH"));

test("a wrong letter stays in a class code, so that it does not become another code", () => {
  expect(classCode("cjd7hä")).toBe("CJD7HÄ");
});

const limits: CommandLimits = {
  storeIds: [1, 2, 3],
  regionIds: [1, 2],
  regionSelected: 1,
  storesMax: 5,
  keyBytesMax: 256,
  valueBytesMax: 256,
  requestsMax: 4,
  clientsMax: 16,
};

test.each([
  ["put c “New York”", 'put c "New York"'],
  ["put d “Oslo”", "put d Oslo"],
  ...[
    "„a b“",
    "„a b”",
    "”a b”",
    "‘a b’",
    "‚a b‘",
    "«a b»",
    "«\u00a0a b\u202f»",
    "»a b«",
    "「a b」",
    "『a b』",
    "＂a b＂",
    '"a b”',
    '“a b"',
  ].map((value) => [`put k ${value}`, 'put k "a b"']),
  ["put “a b” “c d” if “a b”＝“e f”.", 'put "a b" "c d" if "a b" = "e f"'],
  ["put k ‘O’Brien’s pub’", 'put k "O’Brien’s pub"'],
  ["put k “”", 'put k ""'],
  ["put k $‘two\\nlines’", "put k $'two\\nlines'"],
  ["put k \u200e“a b”\u200e", 'put k "a b"'],
  ["ｐｕｔ\u3000ｅ\u3000１", 'put "ｅ" "１"'],
  ["put a 1；put b 2", "put a 1; put b 2"],
  ["put a “x”；ＧＥＴ b ； delete c；", "put a x; get b; delete c"],
  ["put a 你好；世界；put b —x", 'put a "你好；世界"; put b "—x"'],
  ["put a 1 ｉｆ a＝２ ａｎｄ ａｂｓｅｎｔ b", 'put a 1 if a = "２" and absent b'],
  ["＠Ｓ２\u3000＃２\u3000ｇｅｔ\u3000a", "@S2 #2 get a"],
  ["ｓｃａｎ\u3000a\u3000５", "scan a 5"],
  ["scan a z ５", "scan a z 5"],
  ...["—stale", "–stale", "－－ｓｔａｌｅ", "ーーstale", "--stale."].map((flag) => [`get a ${flag}`, "get a --stale"]),
  ["scan a —reverse", "scan a --reverse"],
  ["Crash S2.", "crash S2"],
  ["ｃｒａｓｈ\u3000ｓ２。", "crash S2"],
  ["\ufeffcra\u00adsh\u200b\u00a0S2 \u200b", "crash S2"],
  ["crash. S٢ —keep torn", "crash S2 --keep torn"],
  ...["→", "–>", "—>", "-->", "=>", "＞", "》", "⟶", "➡️", "\uf0e0", "ー＞"].map((arrow) => [`cut S1 ${arrow} S2`, "cut S1 > S2"]),
  ["cut S1 ↔ S2", "cut S1 S2"],
  ["partition S1，S2｜S3", "partition S1 S2 | S3"],
  ["partition S1 > …", "partition S1 > others"],
  ["loss ２０％ S1、S2", "loss 20% S1 S2"],
  ["loss 20\u202f%", "loss 20%"],
  ["latency 50 ms 300 μs", "latency 50ms 300us"],
  ["latency １。５ｓ", "latency 1.5s"],
  ["bandwidth 64 KiB/s", "bandwidth 64KiB"],
  ["clock S1 –5 s", "clock S1 -5s"],
  ["lose append–response from S2.", "lose append-response from S2"],
  ["Clients ｂａｎｋ ４", "clients bank 4"],
  ["？", "help"],
])("%s means %s", (typed, plain) => {
  expect(parseCommand(plain, limits).kind).not.toBe("invalid");
  expect(parseCommand(typed, limits)).toEqual(parseCommand(plain, limits));
});

test.each([
  "O’Brien",
  "’90s",
  "5″",
  "「東京」は",
  "《红楼梦》",
  "你好；世界",
  "你好；",
  "；",
  "ｉｆ",
  "—",
  "—log",
  "–5",
  "Kyoto.",
  "①",
  "a\u200bb",
  "\u200b",
  "👩‍👧",
])("the key and the value %s stay as they are", (text) =>
  expect(parseCommand(`put ${text} ${text}`, limits)).toEqual(parseCommand(`put "${text}" "${text}"`, limits)),
);

test("full-width digits can end a range", () => {
  expect(parseCommand("scan １ ５", limits)).toEqual(parseCommand('scan "１" "５"', limits));
});

test.each([`'“Oslo”'`, '"“Oslo”"', "‘“Oslo”’", "““Oslo””"])("%s stores curly quotes", (typed) => {
  expect(parseCommand(`put k ${typed}`, limits)).toEqual(parseCommand(String.raw`put k $'\xe2\x80\x9cOslo\xe2\x80\x9d'`, limits));
});

test("a curly quote that is not closed is refused", () => {
  expect(parseCommand("put k “Oslo", limits)).toEqual({ kind: "invalid", sentence: "The closing ” is missing" });
});

test("a command that the page prints can be typed again", () => {
  let state = 1;
  const draw = (below: number): number => (state = (state * 48271) % 2147483647) % below;
  const parts = [..."a1５ .。$＄;；=＝-—ー\"'“”„‘’«»「」＂＇\u200b\u200d\u3000", "if", "ｉｆ", "and", "absent", "get", "log", "reverse"];
  const data = (): string => {
    const text = Array.from({ length: 1 + draw(3) }, () => parts[draw(parts.length)]).join("");
    return `$'${Array.from(new TextEncoder().encode(text), (byte) => `\\x${byte.toString(16)}`).join("")}'`;
  };
  const forms = [
    "put _ _",
    "put _ _; get _",
    "scan _ _",
    "scan _ 3",
    "scan _ _ 7 --reverse",
    "get _ --stale",
    "delete _ if _ = _ and absent _",
    "split _",
  ];
  for (let i = 0; i < 4000; i++) {
    const parsed = parseCommand(forms[i % forms.length].replace(/_/g, data), limits);
    const printed = parsed.kind === "propose" ? formatRequest(parsed.request) : "";
    const again = parseCommand(printed, limits);
    expect(
      again.kind === "propose" && parsed.kind === "propose" && equals(RaftCommandRequestSchema, again.request, parsed.request),
      printed,
    ).toBe(true);
  }
});

test.each([
  ["Until Ｓ２\u3000ｌｅａｄｓ。", "S2 leads"],
  ["ｐａｕｓｅ\u3000ｗｈｅｎ\u00a0S5‘s term is ７", "S5's term is 7"],
  ["until （S1，S2 are up） for ０．３ ｓ", "(S1,S2 are up) for 0.3 s"],
  ["until S3 sends S1 a pre–vote\u200b", "S3 sends S1 a pre-vote"],
  ["until city = “New York”.", 'city = "New York"'],
  ["until 「a b」＝'c d' on Ｓ３", '"a b"="c d" on S3'],
  ["until ｅ＝１ on Ｓ３", "ｅ=１ on S3"],
  ["until k = 你好，世界（一）", "k = 你好，世界（一）"],
  ["until （k ＝ １）", "(k = １)"],
  ["until the answer is Ｏ’Brien", "the answer is Ｏ’Brien"],
  ["until the answer is ｎｏｔｈｉｎｇ", "the answer is nothing"],
  ["until the answer is $'two\\nlines'", 'the answer is "two\nlines"'],
  [`until k = '{"a":1}'`, 'k = {"a":1}'],
  ['until (k = "a b") and not (S1 leads)', '(k = "a b") and not (S1 leads)'],
])("%s waits for %s", (typed, condition) => expect(parseCommand(typed, limits)).toMatchObject({ kind: "until", condition }));

test.each([
  [`until k = 'say "hi"'`, /cannot begin with ", or have both/],
  ["until k = $'\\xff'", /must be text/],
  ["until k = “New York", /The closing ” is missing/],
])("%s is refused", (typed, sentence) => {
  expect(parseCommand(typed, limits)).toEqual({ kind: "invalid", sentence: expect.stringMatching(sentence) });
});

test("the fields of dialogs take the same numbers and units", () => {
  expect(parseDuration(" ５０\u3000ｍｓ", "The latency")).toBe(50_000);
  expect(parsePercent("20\u00a0%", "The loss")).toBe(200_000);
});
