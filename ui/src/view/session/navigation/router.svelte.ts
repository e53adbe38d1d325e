/** Takes the page from one place to another. The old one stays until the new one has loaded, and if that fails. */
import { untrack } from "svelte";
import { t, type Wording } from "../../../i18n";
import { fileOf, formatRoute, ownRun, parseInside, parseRoute, withInside, type Route } from "../../../model/navigation/route";
import { coreDownload } from "../../../source/simulation/coreDownload";
import { loadAdvice } from "../../../source/staticSite";
import type { Activity } from "../activity";
import { contributions } from "../contributions.svelte";
import { extensions } from "../extensions";
import { notices } from "../notices.svelte";
import { sharedSelection } from "../sharedSelection.svelte";
import { showActivity } from "../showActivity";
import { address } from "./address";

export interface Place {
  /** It may differ from the route that led here. */
  readonly route: Route;
  readonly activity: Activity;
  readonly arrived?: () => void;
  /** Resolves when its run has begun, which closes any open store. */
  readonly begun?: () => Promise<void> | undefined;
}

/**
 * Loads a place and starts nothing. A sentence says why there is none, unless it is `noWords`.
 * signal: the user has moved on.
 */
export type FindPlace = (route: Route, signal: AbortSignal) => Promise<Place | Wording>;

interface Options {
  /** It is not the user who moves: nothing holds the page, and its history gets no entry. */
  readonly led?: boolean;
  /** The caller shows the sentence. */
  readonly quiet?: boolean;
  /** The store to open there. */
  readonly inside?: number;
}

/** A lesson opens stores by itself, so its address names none. */
const hashOf = (route: Route, inside: number): string => withInside(formatRoute(route), route.kind === "learn" ? 0 : inside);

const runOf = (route: Route): string | undefined => (route.kind === "playground" ? route.run : undefined);

/** Adds the run of the current entry of the history. */
const withRun = (route: Route): Route => (route.kind === "playground" && address.run() ? { ...route, run: address.run() } : route);

const notLoaded: Wording = () => t("A part of the page could not be loaded. {advice}", { advice: loadAdvice() });

class Router {
  route = $state.raw<Route>(ownRun);
  /** The route that is loading, or else the current one. */
  target = $state.raw<Route>(ownRun);
  /** The playground that was shown last. */
  playground = $state.raw(ownRun);
  /** The page was opened with an address that names something. */
  wasLinked = false;
  /** The first place has loaded. */
  hasPlace = $state(false);
  /** Resolves when the place that is loading is there, or was given up. */
  settled: Promise<unknown> = Promise.resolve();
  /** For a place that leads on to another one. */
  find!: FindPlace;
  #loading = new AbortController();

  /** Resolves when the first place has loaded, or was given up. */
  async start(find: FindPlace): Promise<void> {
    this.find = find;
    this.wasLinked = address.hash() !== "";
    address.onChange(() => {
      const route = withRun(parseRoute(address.hash()));
      const inside = parseInside(address.hash());
      // An address that is typed in names no run. Only a link then leads to another one, because it opens as it was sent.
      const isSameRun = runOf(route)
        ? runOf(route) === runOf(this.route)
        : !formatRoute(route).startsWith("#run=") || inside !== sharedSelection.opened;
      if (this.hasPlace && formatRoute(route) === formatRoute(this.route) && isSameRun) {
        if (route.kind !== "learn") sharedSelection.opened = inside;
        this.stay();
      } else if (extensions.isHeld()) this.#showAddress();
      else void this.#go(route, { inside }, "replace");
    });
    $effect.root(() => {
      $effect(() => {
        void sharedSelection.opened;
        untrack(() => this.hasPlace && this.target === this.route && this.route.kind !== "learn" && this.#showAddress());
      });
    });
    await this.#go(
      withRun(this.wasLinked ? parseRoute(address.hash()) : ownRun),
      { led: true, inside: parseInside(address.hash()) },
      this.wasLinked && "replace",
    );
  }

  /** Resolves with the sentence that says why the page has stayed, if there is one. */
  async navigate(route: Route, options: Options = {}): Promise<string> {
    if (options.led) return this.#go(route, options, "replace");
    if (extensions.isHeld()) return contributions.of("holds")!();
    // A reload leads to the new place from now on. Files get their entry once they have turned out to be a place.
    if (!fileOf(route)) address.set(formatRoute(route), "push", runOf(route));
    return this.#go(route, options, fileOf(route) ? "push" : "replace");
  }

  /** Gives up the place that is loading. */
  stay(): void {
    this.#loading.abort();
    this.target = this.route;
    this.#showAddress();
  }

  #showAddress(): void {
    address.set(hashOf(this.route, sharedSelection.opened), "replace", runOf(this.route));
  }

  /** The activity has come to another step, or to another run. */
  update(route: Route, how: "push" | "replace" = "replace"): void {
    const isLeaving = this.target !== this.route;
    this.route = route;
    if (route.kind === "playground") this.playground = route;
    if (isLeaving) return;
    if (how === "push") address.set(formatRoute(route), how, runOf(route));
    this.target = route;
    this.#showAddress();
  }

  async #go(route: Route, { led, quiet, inside = 0 }: Options, how: "push" | "replace" | false): Promise<string> {
    this.#loading.abort();
    const { signal } = (this.#loading = new AbortController());
    this.target = { ...route };
    const place = await (this.settled = this.find(route, signal).catch(() => notLoaded));
    if (signal.aborted) return "";
    if (typeof place === "function") {
      if (this.hasPlace) this.stay();
      else await this.#go(ownRun, { led: true }, "replace");
      const sentence = place();
      if (sentence && !quiet) notices.error(place);
      return sentence;
    }
    if (!led) extensions.handler("userMoved")?.();
    if (how) address.set(hashOf(place.route, inside), how, runOf(place.route));
    this.route = this.target = place.route;
    if (place.route.kind === "playground") this.playground = place.route;
    this.hasPlace = true;
    coreDownload.forgetNeeds();
    showActivity(place.activity);
    place.arrived?.();
    if (inside > 0 && place.route.kind !== "learn")
      void Promise.resolve(place.begun?.()).then(() => signal.aborted || (sharedSelection.opened = inside));
    return "";
  }
}

export const router = new Router();
