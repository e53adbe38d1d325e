import { create } from "@bufbuild/protobuf";
import { expect, test, vi } from "vitest";
import { noSessionState } from "../model/eventLog/sessionState";
import { ReplySchema, WatchMetSchema } from "../pb/sessionpb/v1/session_pb";
import { LessonPlayer } from "./lessonPlayer";
import { parseLesson } from "./parseLesson";

const step = (script: string): string => `Something happens.\n\n\`\`\`\n${script}\n\`\`\`\n`;
const lesson = parseLesson(`# Title\n\nSummary.\n\n\`\`\`scene\nseed 68\n\`\`\`\n\n${step("1 s")}\n---\n\n${step("2 s\n3 s")}`);

test("a late reply to a step that was left does not stop the next one", async () => {
  // The test decides in which order the cluster replies.
  const playing: (() => void)[] = [];
  const play = (): Promise<void> => new Promise((resolve) => playing.push(resolve));
  const player = new LessonPlayer(lesson, { state: noSessionState, send: async () => create(ReplySchema), play }, () => {});
  const begins = (count: number): Promise<void> => vi.waitFor(() => expect(playing).toHaveLength(count), { timeout: 300_000, interval: 1 });

  const left = player.start();
  await begins(1);
  player.running = false;
  void player.goTo(1);
  await begins(2);
  playing[0]();
  await left;
  playing[1]();
  player.watchMet(create(WatchMetSchema, { id: 1 }));
  await begins(3);
});

test("a question that the reader returns to is still answered", async () => {
  const asking = parseLesson("# Title\n\nSummary.\n\nLook.\n\n## Who?\n\n- [x] S1\n- [ ] S2\n\n---\n\nThe end.");
  const send = async (): Promise<null> => null;
  const player = new LessonPlayer(asking, { state: noSessionState, send, play: send }, () => {});
  await player.start();
  expect(player.canContinue).toBe(false);
  player.choose([1]);
  await player.next();
  expect([player.stepIndex, player.chosen]).toEqual([1, null]);
  await player.back();
  expect([player.stepIndex, player.chosen, player.canContinue]).toEqual([0, [1], true]);
});
