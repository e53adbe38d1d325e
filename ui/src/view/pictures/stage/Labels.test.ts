/** When the page shows labels. tools/testing/labels.test.ts checks what they say. */
import { fireEvent, within } from "@testing-library/dom";
import { expect, onTestFinished, test, vi } from "vitest";
import { click, elect, find, findAll, send, settle, textOf, until, usePage } from "../../../../tools/testing/page";
import { nothingRecent } from "../../../model/eventLog/recent";
import { plain } from "../../../model/words/labels/label";
import { current } from "../../session/current.svelte";
import { extensions } from "../../session/extensions";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { preferences } from "../../session/preferences.svelte";
import { overlaps } from "./layout/geometry";
import { stageGeometry } from "./stageGeometry";
import { placeStageLabels } from "./stageLabels";

usePage();

const stage = (): string => textOf(find("group", "Cluster"));
const inFlight = (): string => textOf(find("group", "Messages in flight"));
const lastSteps = (): HTMLElement[] => findAll("img", /^Last step/);

/** Stops while a confirmation of the entry is on its way. */
async function beginPut(): Promise<void> {
  await elect();
  await until("0.1 s pass");
  await send("put city Lima");
  while (!inFlight().includes("has #2")) await click("Next message");
  expect(stage()).toContain("of 5 confirmed");
  expect(lastSteps()).toHaveLength(1);
}

test("an open question hides the last step, the count and the replies, until it ends", async () => {
  await beginPut();
  const before = stage();
  const endQuestion = extensions.use({ isAsking: true });
  onTestFinished(endQuestion);
  await settle();
  expect(stage()).not.toMatch(/confirmed|has #2/);
  expect(lastSteps()).toEqual([]);
  endQuestion();
  await settle();
  expect(stage()).toBe(before);
});

test("of a sampled source, the stage labels the messages that it is told of, and shows no last step or count", async () => {
  await beginPut();
  const { activity } = current;
  onTestFinished(() => void (current.activity = activity));
  current.activity = { ...activity, isSampled: true };
  await settle();
  expect(inFlight()).toContain("has #2");
  expect(stage()).not.toContain("confirmed");
  expect(lastSteps()).toEqual([]);
});

test("a click on the last step's label shows the details of its message", async () => {
  await beginPut();
  fireEvent.click(within(lastSteps()[0]).getByText(/#2/));
  await settle();
  expect(textOf()).toContain("sent at");
});

test("in slow motion all appends have labels, and at speed only the one that is held", async () => {
  await elect();
  await until("0.1 s pass");
  await send("put city Lima");
  await send(`hold ${onScreen.cluster.messages.find(({ entryTerms }) => entryTerms.length > 0)!.id}`);
  preferences.reducedMotion = false;
  // The imitated document takes a cancelled animation for an error.
  const cancelAnimation = vi.spyOn(Animation.prototype, "cancel").mockImplementation(() => {});
  onTestFinished(() => cancelAnimation.mockRestore());
  playback.play(0);
  await settle();
  expect(inFlight().match(/#2/g)).toHaveLength(4);
  playback.setSpeed(Infinity);
  await settle();
  expect(inFlight().match(/#2/g)).toHaveLength(1);
});

test("a crashed store that has a value only in its log names it, until it applies the entry again", async () => {
  await elect();
  await send("put city Kyoto");
  await until("all stores have applied entry 2");
  await send("crash S1");
  expect(stage().match(/Kyoto in its log/g)).toHaveLength(1);
  await send("put city Oslo");
  await until("the client is answered");
  expect(stage().match(/Kyoto in its log/g)).toHaveLength(1);
  expect(findAll("button", /^S1 on the stage, down.*city = Kyoto in its log$/)).toHaveLength(1);
  await send("restart S1");
  await until("all stores have applied entry 2");
  expect(stage()).not.toContain("Kyoto in its log");
});

test("the mark of a violation has its room beside a store", () => {
  const storeIds = [1, 2, 3, 4, 5];
  const needs = { storeIds, partition: null, topHeight: 0, valueLines: 1, hasClient: false };
  const geometry = stageGeometry(needs, { sizeAt: () => [900, 560], zoomMax: 1, small: false, bottomHeight: 0 });
  const effect = { kind: "effect", wordings: plain("commits #2"), look: "effect", colour: "focus", isNeeded: true } as const;
  const stores = storeIds.map((storeId) => ({ ...effect, storeId }));
  const marks = geometry.layout.placements.map(({ x, y }) => ({ x: x - geometry.layout.edge - 12, y: y - 8, width: 12, height: 16 }));
  const countCovered = (violatingStores: number[]) => {
    const wanted = { stores, messages: [], queues: [], recent: nothingRecent, hasValues: false, clientStores: [], violatingStores };
    const { ofStores } = placeStageLabels(geometry, wanted);
    expect(ofStores).toHaveLength(5);
    return marks.filter((mark) => ofStores.some(({ box }) => overlaps(box, mark))).length;
  };
  expect(countCovered([])).toBeGreaterThan(0);
  expect(countCovered(storeIds)).toBe(0);
});
