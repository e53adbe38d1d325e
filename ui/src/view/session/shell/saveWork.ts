/** Saves the user's work as a file. */
import { loadProgress, type Progress } from "../../../source/lessonProgress";
import type { Item } from "../../../source/work/work";
import { allWork, writeWorkFile } from "../../../source/work/workFile";
import { download } from "../../widgets/download";

export function saveWork(items: readonly Item[], name: string, lessons?: Progress): void {
  download(writeWorkFile(items, lessons), "application/json", `raftplay-${name}.json`);
}

export async function saveAllWork(): Promise<void> {
  await (await import("../../../lesson/migrateLessonWork")).migrateLessonWork();
  await (await import("../../../source/votes/keptVotes")).migrateClassVotes();
  saveWork(await allWork(), `work-${new Date().toLocaleDateString("sv")}`, loadProgress());
}
