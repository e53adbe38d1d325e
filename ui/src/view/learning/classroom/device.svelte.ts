/** What a student's device does while the class is a cluster: it runs a store, or it is a client. */
import { untrack, type Component } from "svelte";
import { t } from "../../../i18n";
import { noStore, OwnStore, type StoreStatus } from "../../../source/device/ownStore";
import type { Source } from "../../../source/source";
import { StateViewer } from "../../../source/stateViewer";
import { realClusterWords } from "../../live/liveActivity";
import { noFocus, type Activity } from "../../session/activity";
import { onScreen } from "../../session/onScreen.svelte";
import { classPlace } from "./classPlace";
import { classroom } from "./classroom.svelte";
import { following } from "./follow.svelte";

/** Tablets are wider. */
const phoneWidthMax = 600;
export const isPhone = Math.min(screen.width, screen.height) <= phoneWidthMax;

/** A client sees no store. */
const nothing: Source = { start() {}, send: () => Promise.resolve(null), restart() {}, knownPosition: null, events: null, stop() {} };

class Device {
  /** Phones lock themselves, which would stop their stores, so they have to volunteer. */
  readonly isStore = $derived(!isPhone || classroom.hasVolunteered);
  status = $state.raw(noStore);
  readonly #takesPart = $derived(classroom.role === "student" && classroom.clusters !== null && classroom.device !== "");
  #clusterBefore = "";
  /** The cluster that a client uses. It stays with it. */
  readonly clusterId = $derived.by(() => {
    const ids = classroom.clusters?.clusters.map((c) => c.id) ?? [];
    if (!ids.includes(this.#clusterBefore)) this.#clusterBefore = ids[Math.floor(Math.random() * ids.length)] ?? "";
    return this.#clusterBefore;
  });
  #store: OwnStore | null = null;

  /** Must be called while a component is created. card: what the page shows beside the stage. */
  start(card: Component): void {
    $effect(() => {
      if (!this.#takesPart) return;
      const { isStore } = this;
      untrack(() => void classPlace.show(() => this.#activity(isStore, card)));
      return () => {
        if (classroom.clustersEnded) this.#store?.delete();
        this.#store = null;
        classPlace.end();
        void following.back();
      };
    });
  }

  #activity(isStore: boolean, card: Component): Activity {
    const viewer = new StateViewer();
    const statusChanged = (status: Partial<StoreStatus>) => (this.status = { ...this.status, ...status });
    const store = isStore ? new OwnStore(viewer, classroom.code, classroom.device, statusChanged) : null;
    return {
      get title() {
        return t("This device");
      },
      get words() {
        return realClusterWords();
      },
      source: store ?? nothing,
      viewer,
      focus: { ...noFocus, panels: new Set(["keys"]) },
      card: {
        component: card,
        get label() {
          return t("This device");
        },
        get layout() {
          return onScreen.cluster.stores.length === 0 ? "alone" : undefined;
        },
      },
      holds: () => t("This device is part of your class’s cluster. To go elsewhere, leave the class."),
      enter: (signal) => {
        this.#store = store;
        this.status = noStore;
        signal.addEventListener("abort", () => store?.stop());
        store?.start();
      },
    };
  }

  setPaused(paused: boolean): void {
    this.#store?.setPaused(paused);
  }
}

export const device = new Device();
