import { mount, unmount } from "svelte";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { readCatalog } from "../../../../tools/gettext/catalogs";
import { FakeSocket } from "../../../../tools/testing/fakeSocket";
import { settle, switchLanguage, textOf } from "../../../../tools/testing/page";
import { english } from "../../../i18n";
import { extensions } from "../../session/extensions";
import { notices } from "../../session/notices.svelte";
import { classroom } from "./classroom.svelte";
import ClassView, { ClassNotices } from "./ClassView.svelte";
import type { Shown } from "./news";
import { pageVersion, versionNotice } from "./versions";

let views: object[];
beforeEach(() => {
  views = [ClassView, ClassNotices].map((view) => mount(view, { target: document.body }));
});
afterEach(async () => {
  classroom.leave();
  await settle();
  for (const view of views) await unmount(view);
  await switchLanguage(english);
});

test.each<[string, boolean, Shown | null]>([
  ["has shown nothing", false, null],
  ["has the same version", false, { live: true, pageVersion }],
  ["has another version", true, { live: true, pageVersion: "9.0.0" }],
  ["names no version", true, { live: true }],
])("a student whose teacher %s is told of a difference: %s", async (_, isTold, shown) => {
  Object.assign(classroom, { role: "student", connected: true, shown });
  await settle();
  expect(textOf().includes(versionNotice())).toBe(isTold);
});

test("a teacher's page sends its own version with what it shows", () => {
  const send = vi.spyOn(classroom, "send");
  classroom.show({ run: "#run=old" });
  expect(send).toHaveBeenCalledWith({ shown: { run: "#run=old", pageVersion } });
  send.mockRestore();
});

test("a teacher's page leaves a server that asks for no copy, and names the upgrade", () => {
  vi.stubGlobal("WebSocket", FakeSocket);
  classroom.open();
  FakeSocket.all.at(-1)!.onmessage!({ data: JSON.stringify({ code: "ACDEF", secret: "s" }) } as never);
  vi.unstubAllGlobals();
  expect(classroom.role).toBe("");
  expect(classroom.failure).toBe("The server is too old for this page. Upgrade it to raftplay 0.4 or later.");
});

test("a student whose closed tab was in a class that has ended since is asked for a code, without an error", async () => {
  const copy = { role: "student", code: "ACDEF", secret: "", device: "a".repeat(64), savedMillis: Date.now() };
  localStorage.setItem("raftplay.class.a", JSON.stringify(copy));
  vi.stubGlobal("WebSocket", FakeSocket);
  const before = FakeSocket.all.length;
  classroom.enter("", true);
  const socket = await vi.waitUntil(() => FakeSocket.all.at(before), 60_000);
  expect(classroom).toMatchObject({ role: "student", code: "ACDEF", device: copy.device, dialogOpen: false });
  socket.onmessage!({ data: JSON.stringify({ failure: "there is no class with this code" }) } as never);
  vi.unstubAllGlobals();
  expect(classroom).toMatchObject({ role: "", failure: "", dialogOpen: true });
});

test("the notice of a locked class goes with the lock, also in another language", async () => {
  const { rules } = classroom;
  Object.assign(classroom, { role: "student", connected: true, shown: { pageVersion } });
  classroom.rules = { ...rules, locked: true };
  await settle();
  expect(extensions.isHeld()).toBe(true);
  const notice = notices.current!;
  await switchLanguage(readCatalog("zh-CN"));
  expect(notices.all).toContain(notice);
  expect(notice.sentence).toContain("老师");
  classroom.rules = rules;
  await settle();
  expect(notices.all).not.toContain(notice);
});
