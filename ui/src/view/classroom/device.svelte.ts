/** What a student's device does while the class is a cluster: it runs a store, or it is a client. */
import { untrack } from "svelte";
import { noStore, OwnStore, type StoreStatus } from "../../source/device/ownStore";
import type { Source } from "../../source/source";
import { sourceSwitcher } from "../live/sourceSwitcher.svelte";
import { lessonFocus } from "../session/lessonFocus.svelte";
import { session } from "../session/session.svelte";
import { classroom } from "./classroom.svelte";
import DeviceCard from "./DeviceCard.svelte";
import { following } from "./follow.svelte";

/** Tablets are wider. */
const phoneWidthMax = 600;
export const isPhone = Math.min(screen.width, screen.height) <= phoneWidthMax;

/** A client sees no store. */
const nothing: Source = { start() {}, send: () => Promise.resolve(null), restart() {}, knownPosition: null, events: null, stop() {} };

class Device {
  /** Phones lock themselves, which would stop their stores. */
  isStore = $state(!isPhone);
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

  /** Must be called while a component is created. */
  start(): void {
    $effect(() => {
      if (!this.#takesPart) return;
      const { isStore } = this;
      untrack(() => this.#begin(isStore));
      return () => {
        if (classroom.clustersEnded) this.#store?.delete();
        this.#store = null;
        lessonFocus.panels = sourceSwitcher.deviceView = null;
        session.showSimulation();
        void following.back();
      };
    });
  }

  #begin(isStore: boolean): void {
    sourceSwitcher.deviceView = DeviceCard;
    sourceSwitcher.learn?.close();
    lessonFocus.panels = new Set(["keys"]);
    this.status = noStore;
    const statusChanged = (status: Partial<StoreStatus>) => (this.status = { ...this.status, ...status });
    session.show("live", (viewer) => (isStore ? (this.#store = new OwnStore(viewer, classroom.code, classroom.device, statusChanged)) : nothing));
  }

  setPaused(paused: boolean): void {
    this.#store?.setPaused(paused);
  }
}

export const device = new Device();
