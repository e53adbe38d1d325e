/** Which activity a route leads to. All but the playground are loaded when they are first needed. */
import { t } from "./i18n";
import { cutText } from "./model/state/bytes";
import { isStaticSite, loadAdvice } from "./source/staticSite";
import { router, type FindPlace } from "./view/session/navigation/router.svelte";
import { findPlayground } from "./view/playground/playground.svelte";
import { serverClasses } from "./view/learning/classroom/serverClasses";
import { dialogs } from "./view/session/dialogs.svelte";
import { panels } from "./view/session/panels.svelte";

const findPlace: FindPlace = async (route, signal) => {
  switch (route.kind) {
    case "playground":
      return findPlayground(route);
    case "learn": {
      const part = await import("./view/learning/lessons/lessonActivity").catch(() => null);
      if (part && route.tool === "edit") return (await import("./view/learning/editor/editorActivity")).findEditor(route);
      if (part && route.tool === "grade") return (await import("./view/learning/grading/gradingActivity")).findGrading(route);
      if (part) return part.findLesson(route);
      return () => t("The lessons could not be loaded. {advice}", { advice: loadAdvice() });
    }
    case "solution":
      return (await import("./view/learning/grading/handInActivity")).findHandIn(route);
    case "live":
      if (isStaticSite) return () => t("This site cannot show a live cluster. For that, run “raftplay serve” on your own computer.");
      return { route, activity: (await import("./view/live/liveActivity")).savedCluster() };
    case "recording":
      return (await import("./view/live/recordingActivity")).findRecording(route, signal);
    case "logs": {
      const place = await findPlayground(router.playground);
      return typeof place === "function" ? place : { ...place, arrived: () => (dialogs.files = true) };
    }
    case "rules": {
      const place = await findPlayground(router.playground);
      return typeof place === "function" ? place : { ...place, arrived: () => panels.showRule(route.rule) };
    }
    case "code": {
      const place = await findPlayground(router.playground);
      return typeof place === "function"
        ? place
        : { ...place, arrived: () => panels.showCode({ kind: "address", address: route.address }) };
    }
    case "class": {
      const activity = (await import("./view/learning/classroom/classPlace")).classPlace.activity?.();
      return activity ? { route, activity } : findPlace(route.over, signal);
    }
    case "join":
      if (isStaticSite) return () => t("This site has no classes. Ask your teacher for the address of the class.");
      return (await import("./view/learning/classroom/ClassroomButton.svelte")).enterClass(route.code);
    case "unknown":
      return () =>
        t("This page has no place called “#{text}”. Check the address, or choose a place at the top.", {
          text: cutText(route.text, 40),
        });
  }
};

export function openAddress(): Promise<void> {
  // The dialog of a class must not wait until the core has loaded.
  void serverClasses();
  return router.start(findPlace);
}
