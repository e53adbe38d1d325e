import { fireEvent } from "@testing-library/dom";
import { expect, test } from "vitest";
import { settle, usePage } from "../../../tools/testing/page";
import { crashStore } from "../../model/actions/builders";
import { StateViewer } from "../../source/stateViewer";

usePage();

const { Simulation } = await import("../../source/simulation/simulation");
const { commands } = await import("./commands");
const { notices } = await import("./notices.svelte");
const { onScreen } = await import("./onScreen.svelte");
const { playback } = await import("./playback");
const { showActivity } = await import("./showActivity");

test("keys and controls do nothing until a lesson has begun its run", async () => {
  const viewer = new StateViewer();
  const source = new Simulation(viewer);
  showActivity({ title: "Lesson", guided: true, viewer, source, enter: () => source.start() });
  playback.toggle();
  await onScreen.loaded();
  for (const key of [" ", "ArrowRight"]) fireEvent.keyDown(document.body, { key });
  await playback.nextInteresting();
  await commands.act(crashStore(1));
  await settle();
  source.stop();
  expect(notices.all).toEqual([]);
});
