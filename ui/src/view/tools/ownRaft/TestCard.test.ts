import { create, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { click, find, findAll, items, position, settle, textOf, textWithEachTab, usePage } from "../../../../tools/testing/page";
import { describeEntry } from "../../../model/words/describe/entries";
import { ReportSchema } from "../../../pb/ownraftpb/v1/ownraftpb_pb";
import { EventSchema, Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { encodeRecording } from "../../../source/recording/recording";
import { openFiles } from "../../session/navigation/openFiles";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";

usePage();

const regionId = 1n;
const markup = '{"note":"<img src=x>"}';
const rule = { name: "a-rule", statement: "The rule.", section: "§5.3", consequence: "A loss.", lesson: "12-figure-8" };
const entry = (index: bigint, text: string) => ({ index, term: 1n, text });
const message = { id: 5n, regionId, fromStore: 1n, toStore: 2n, type: MessageType.APPEND, summary: "term 1" };
/** Their numbers begin with 2. */
const events: MessageInitShape<typeof EventSchema>[] = [
  { body: { case: "roleChanged", value: { regionId, role: Role.LEADER, term: 1n } } },
  { body: { case: "logInferred", value: { regionId, firstIndex: 1n, lastIndex: 2n, entries: [entry(1n, "a"), entry(2n, "b")] } } },
  { body: { case: "committed", value: { regionId, index: 1n } } },
  { body: { case: "messageSent", value: { message } }, text: markup, method: "AppendEntries" },
  { body: { case: "messageDelivered", value: { id: 5n } }, storeId: 2n },
  { body: { case: "violation", value: { regionId } } },
  { body: { case: "roleChanged", value: { regionId, role: Role.FOLLOWER, term: 2n } } },
  { body: { case: "logInferred", value: { regionId, firstIndex: 2n, lastIndex: 1n } } },
  { body: { case: "logInferred", value: { regionId, firstIndex: 1n, lastIndex: 9n, entries: [entry(9n, "c")] } } },
];
const violation = { rule, seq: 7n, storeId: 1n, what: "n0 did it.", evidence: [{ seq: 6n, note: "it arrives" }], indexes: [1n] };

async function open(report: MessageInitShape<typeof ReportSchema>, indexOffset = 0n): Promise<void> {
  const ids = [1n, 2n];
  const region = { id: regionId, peers: ids.map((id) => ({ id, storeId: id })) };
  const stores = ids.map((id) => ({ id, name: `n${id - 1n}`, up: true, inferred: true, indexOffset, peers: [{ region, peerId: id }] }));
  const numbered = events.map((e, at) => create(EventSchema, { storeId: 1n, seq: BigInt(at + 2), ...e }));
  const file = await encodeRecording({
    hello: { live: {} },
    segments: [{ keyframe: { seq: 1n, config: {}, stores }, events: numbered }],
    report: toBinary(ReportSchema, create(ReportSchema, report)),
  });
  expect(await openFiles([new File([file], "test.raftplay")])).toBe("");
  await settle();
}

test("evidence leads to its moment and its text, and stderr ends there", async () => {
  const lines = [5n, 7n, 9n].map((seq) => ({ seq, timeMicros: seq * 100_000n, text: `<b>line ${seq}` }));
  await open({ violation, outputs: [{ lines }, { lines }] });
  expect(position()).toBe("event 7 of 10");
  expect(textOf(find("region", "stderr of n0"))).toMatch(/<b>line 5.*<b>line 7$/);
  await click(/it arrives/);
  expect(textOf(find("region", "Message"))).toContain(markup);
  expect(textOf(find("region", "stderr of n1"))).toMatch(/<b>line 5$/);
  expect(document.querySelectorAll("[data-evidence]")).toHaveLength(1);
  await click("Previous event");
  expect(position()).toBe("event 5 of 10");
  expect(document.querySelectorAll("[data-evidence]")).toHaveLength(0);
  await click("Go to the mistake");
  expect(position()).toBe("event 7 of 10");
});

test.each([-1n, 0n, 1n])("the logs count as a program whose empty log has the index %i", async (empty) => {
  await open({ violation }, empty);
  const table = find("table", "Logs");
  expect(textOf(table.querySelector("thead .pointed-at")!)).toBe(String(empty + 1n));
  expect(textOf(table)).toContain(`Entry ${empty + 1n} on n0, term 1: a; inferred, committed, says this leader`);
});

test("nothing is said that messages cannot show", async () => {
  await open({ violation });
  expect(findAll("button", "n1 on the stage, unknown")).toHaveLength(1);
  expect(await textWithEachTab()).not.toMatch(/synced|applied|region|tick|Present|\bS\d/i);
  const logAt = async (seq: number) => {
    await playback.seek(seq);
    const [{ commit, lastIndex, entries }] = onScreen.cluster.stores[0].peers;
    return [commit, lastIndex, entries.map((entry) => describeEntry(entry)).join("")];
  };
  expect([await logAt(8), await logAt(9), await logAt(10)]).toEqual([
    [0, 2, "ab"],
    [0, 1, "a"],
    [0, 9, "c"],
  ]);
});

test("without a violation, the card says how much that proves", async () => {
  await open({ checked: [rule], unchecked: [{ rule: { statement: "Another." }, reason: "no votes" }], neverArose: ["a tie"] });
  expect(textOf(find("region", "Result of the test"))).toMatch(/No mistake was found.*No votes\./);
  expect(["Rules that were checked", "Rules that were not checked", "Situations that never arose"].flatMap(items)).toEqual([
    "The rule.",
    "Another.",
    "a tie",
  ]);
});

test.each([
  [{ name: "no-winner", what: "Nobody won." }, /^The cluster stalled.*Nobody won\./],
  [{ name: "ended-early", what: "n1 has stopped reading." }, /^The test did not finish\s*n1 has stopped reading\./],
  [{ name: "incomplete", what: "Only 0 of 296 requests were served." }, /^The test was incomplete\s*Only 0 of 296/],
])("a test that stalls, ends early or is incomplete without a violation begins with that", async (finding, beginning) => {
  await open({ checked: [rule], diagnosis: { findings: [finding] } });
  expect(textOf(find("region", "Result of the test"))).toMatch(beginning);
  expect(await textWithEachTab()).not.toMatch(/no mistake/i);
});

const failure = { text: "one(7) failed", timeMicros: 9_500_000n };

test.each([
  [failure, /test failed 9\.50* s later: one\(7\) failed/],
  [undefined, /passed nevertheless/],
])("a violation in a lab has its handler, and what became of the course's test", async (failure, outcome) => {
  await open({ violation, lab: { failure, handler: "raft.go:12" } });
  const card = textOf(find("region", "Result of the test"));
  expect(card).toMatch(outcome);
  expect(card).toMatch(/raft\.go:12.*At the mistake/);
  expect(findAll("button", undefined, find("group", "Source")).map((use) => use.getAttribute("aria-pressed"))).not.toContain("true");
});

test("a lab that fails without a violation opens at its end, and its findings lead to their moments", async () => {
  const lines = [5n, 9n].map((seq) => ({ seq, timeMicros: seq * 100_000n, text: `line ${seq}` }));
  await open({ lab: { failure, findings: [{ what: "Nobody won.", evidence: violation.evidence }], output: { lines } } });
  expect(position()).toBe("event 10 of 10");
  expect(textOf(find("region", "Result of the test"))).toMatch(/test failed.*one\(7\) failed.*Nobody won/);
  expect(await textWithEachTab()).not.toMatch(/no mistake|stderr|client/i);
  await click(/it arrives/);
  expect(textOf(find("region", "Message"))).toContain("AppendEntries");
  expect(textOf(find("region", "Output of the test"))).toMatch(/line 5$/);
  await click("Go to the failure");
  expect(position()).toBe("event 10 of 10");
});

test("a mistake that is in no known handler has its time, and candidates that are not stated as facts", async () => {
  const candidates = [{ what: "It <b>forgets.", handler: "raft.go:30" }, { what: "It miscounts." }];
  await open({ violation, lab: {}, diagnosis: { window: "n0 was last seen right at 1 s.", candidates } });
  expect(textOf(find("region", "Result of the test"))).toMatch(/n0 did it\.\s*n0 was last seen right at 1 s\./);
  expect(textOf()).not.toContain("The function involved");
  expect(items("Mistakes that would fit")).toEqual(["It <b>forgets. raft.go:30", "It miscounts."]);
});

test("a lack of progress begins with a traceback, and says how far writes get", async () => {
  const findings = [{ what: "Nobody committed.", evidence: violation.evidence }];
  await open({ violation, diagnosis: { crash: ["Traceback", "KeyError: 7"], howFar: "It was replicated.", findings, hints: ["Slow."] } });
  const card = textOf(find("region", "Result of the test"));
  expect(card).toMatch(/^A node has printed:.*KeyError: 7.*n0 did it.*It was replicated.*Nobody committed.*A hint: Slow/);
  expect(findAll("button", /it arrives/)).toHaveLength(1);
});

test("a lab that panics before it has servers shows what Go has printed", async () => {
  const file = await encodeRecording({
    hello: { live: {} },
    segments: [
      { keyframe: { seq: 1n, config: {} }, events: [{ seq: 2n, body: { case: "observed", value: {} }, description: "It fails" }] },
    ],
    report: toBinary(ReportSchema, create(ReportSchema, { lab: { failure: { crash: ["panic: no", "raft.go:7"] } } })),
  });
  expect(await openFiles([new File([file], "test.raftplay")])).toBe("");
  await settle();
  expect(textOf(find("region", "Result of the test"))).toMatch(/test failed.*panic: no\sraft\.go:7/);
  expect(await textWithEachTab()).not.toMatch(/region/i);
});
