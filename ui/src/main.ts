/** Starts with the introduction on a first visit, and otherwise with the page. Whatever this file imports delays the first picture. */
import { mount, unmount } from "svelte";
import "./theme.css";
import "./elements.css";
import { chooseLanguage } from "./i18n/choice";
import { keepSecretsOverReloads } from "./source/secrets";
import { loadFirstMinute, type RecordedLesson } from "./source/simulation/recordedLesson";
import { hasTabHadRun } from "./source/storage";
import { serverClasses } from "./view/learning/classroom/serverClasses";
import Introduction, { type Exit } from "./view/learning/introduction/Introduction.svelte";
import { language } from "./view/session/language.svelte";
import { address } from "./view/session/navigation/address";
import { isFirstVisit } from "./view/session/preferences.svelte";

/** A server that takes longer to say whether a class is going on does not hold up the first picture. */
const classMillisMax = 3000;

const target = document.getElementById("app")!;
const loadPage = (): Promise<typeof import("./page")> => import("./page");

/** Resolves with null if the page is to start without the introduction. */
async function findIntroduction(): Promise<RecordedLesson | null> {
  if (address.hash() || address.embedded || address.presents() || !isFirstVisit() || hasTabHadRun()) return null;
  const tooLate = new Promise<null>((resolve) => setTimeout(resolve, classMillisMax, null));
  const [recorded, classes] = await Promise.all([loadFirstMinute().catch(() => null), Promise.race([serverClasses(), tooLate])]);
  // Somebody who opens the page for the first time during a class has come to join it, and the page asks for its code.
  return classes?.isOpen ? null : recorded;
}

/** Shows the introduction, and starts the page when its reader leaves. */
async function introduce(recorded: RecordedLesson, lacksLanguage: boolean): Promise<void> {
  let introduction!: ReturnType<typeof mount>;
  const left = new Promise<Exit | null>((onexit) => {
    introduction = mount(Introduction, { target, props: { recorded, onexit } });
    address.onChange(() => onexit(null));
  });
  // A failure is explained once the reader needs the page.
  loadPage().then((page) => page.loadRest(), console.warn);
  const exit = await left;
  const page = await loadPage();
  // While the playground repeats the reader's run, it would show a cluster that has lost everything.
  if (!exit?.dare) await unmount(introduction);
  await (exit ? page.startAfter(exit, target, lacksLanguage) : page.start(target, lacksLanguage));
  if (exit?.dare) await unmount(introduction);
}

async function start(): Promise<void> {
  const tag = chooseLanguage(address.search());
  const [hasLanguage, recorded] = await Promise.all([tag === "en" || language.loadFirst(tag), findIntroduction()]);
  await (recorded ? introduce(recorded, !hasLanguage) : (await loadPage()).start(target, !hasLanguage));
}

keepSecretsOverReloads(address.reload);
// Without this mark, or after the event below, startFailure.ts explains why the page has not started.
target.dataset.started = "";
start().catch((error: unknown) => {
  reportError(error);
  dispatchEvent(new Event("raftplay-failed"));
});
