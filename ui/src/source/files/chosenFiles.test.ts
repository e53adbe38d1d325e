import { describe, expect, it } from "vitest";
import { asLesson, filesOfChosenFolder } from "./chosenFiles";

const file = (name: string): File => new File([], name, { type: name.endsWith(".png") ? "image/png" : "" });
const names = (files: File[] | null): string[] | undefined => files?.map(({ name }) => name);

describe("chosen files", () => {
  it("are in the order of the command line if they are in a folder", () => {
    const chosen = ["d/a.log", "d/a/z", "d/B"].map((path) => Object.assign(file("x"), { webkitRelativePath: path }));
    expect(names(filesOfChosenFolder(chosen))).toEqual(["d/B", "d/a/z", "d/a.log"]);
  });

  it.each([
    { chosen: ["mine.md", "a.png", "notes.pdf"], lesson: ["mine.md", "a.png", "notes.pdf"] },
    { chosen: ["d/mine.md", "d/images/a.png", "d/.DS_Store"], lesson: ["mine.md", "a.png", ".DS_Store"] },
    { chosen: ["d/README.md", "d/node-1/journal"] },
    { chosen: ["README.md", "m1.log.1"] },
    { chosen: ["a.png"] },
  ])("are a lesson only if no logs are among them: $chosen", ({ chosen, lesson }) => {
    expect(names(asLesson(chosen.map(file)))).toEqual(lesson);
  });
});
