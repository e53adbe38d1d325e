import { mount, unmount } from "svelte";
import { expect, test, vi } from "vitest";
import { settle } from "../../../../tools/testing/page";
import { learn } from "./learn.svelte";
import LessonList from "./LessonList.svelte";

test("a teacher's chapter shows the numbers of the course, and leads on in its own order", async () => {
  const list = "## Course\n- [A](a.md)\n- [B](b.md)\n- [C](c.md)\n## Week\n- [B](b.md)\n- [A](a.md)\n- [Mine](mine.md)";
  vi.stubGlobal("fetch", () => Promise.resolve(new Response(list)));
  await learn.loadCatalog("a");
  vi.unstubAllGlobals();
  vi.spyOn(learn, "open").mockImplementation((name = "") => Promise.resolve(void (learn.name = name)));
  const view = mount(LessonList, { target: document.body });
  await settle();
  const numbers = [...document.querySelectorAll<HTMLElement>("li .number")];
  expect(numbers.map(({ textContent }) => textContent).join(" ")).toBe("1 2 3 2 1 4");
  const following = numbers.map((number) => (number.click(), learn.following?.name));
  expect(following).toEqual(["b", "c", "mine", "a", "mine", undefined]);
  await unmount(view);
});
