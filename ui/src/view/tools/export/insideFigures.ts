/** Draws the inside of a store for pictures and animations. */
import { flushSync, mount, unmount } from "svelte";
import { t } from "../../../i18n";
import { describeStore } from "../../../model/words/describe";
import { joinSentences, toSentence } from "../../../model/words/format";
import { describePart, type InsideModel } from "../../../model/inside/insideModel";
import { partNames } from "../../../model/inside/parts";
import type { Cluster } from "../../../model/state/state";
import { insideAt } from "../../playground/stageArea/insideAt";
import InsideFigure from "../../pictures/inside/InsideFigure.svelte";
import { layoutInside } from "../../pictures/inside/insideLayout";
import type { Measure } from "../../pictures/inside/rowLayout";
import { onScreen } from "../../session/onScreen.svelte";
import type { Theme } from "../../session/preferences.svelte";
import { canvasTheme } from "../../widgets/canvasTheme.svelte";
import { readTheme } from "./logsFigure";
import type { Figure } from "./picture";
import { copyElements, newElement, portableFonts } from "./standaloneSvg";

const width = 840;
const height = 520;
const margin = 12;
const titleHeight = 40;

/** Asks the core about all instants, in order. The returned function draws one of them; all have the same size. */
export async function prepareInsideFigures(
  clusters: readonly Cluster[],
  storeId: number,
  regionId: number,
  theme: Theme,
  signal?: AbortSignal,
): Promise<(at: number) => Figure> {
  const measure: Measure = (text, isMono) => canvasTheme.measure(text, 12, isMono ? "mono" : "plain");
  const models: (InsideModel | undefined)[] = [];
  for (const cluster of clusters) {
    signal?.throwIfAborted();
    models.push(await insideAt(cluster, storeId, regionId)?.complete());
  }
  const values = readTheme(theme);
  const [background, colour, font] = ["--bg", "--text", "--font"].map(values);

  return (at) => {
    const model = models[at];
    const store = clusters[at].stores.find((s) => s.id === storeId);
    if (!model || !store)
      return { content: null, width, height, background, colour, font, description: t("The store does not exist yet.") };
    // The frames of an animation are between events.
    const status = clusters.length > 1 || onScreen.nowMicros > model.timeMicros ? model.waiting : model.now;
    const props = { model, layout: layoutInside(model, status, width - 2 * margin, height - titleHeight - margin, measure) };
    const host = document.createElement("div");
    host.dataset.theme = theme;
    Object.assign(host, { inert: true, translate: false });
    Object.assign(host.style, { position: "fixed", left: "-9999px", top: "0" });
    document.body.append(host);
    const figure = mount(InsideFigure, { target: host, props });
    flushSync();
    const copy = copyElements(host.children);
    void unmount(figure);
    host.remove();
    const title = t("Inside {store}", { store: describeStore(store, regionId) });
    const content = newElement(
      "g",
      {},
      newElement(
        "text",
        { x: margin + 3, y: 28, fill: colour, "font-family": portableFonts(font), "font-size": 15, "font-weight": 600 },
        title,
      ),
      newElement("g", { transform: `translate(${margin} ${titleHeight})` }, copy),
    );
    const description = joinSentences([toSentence(title), status.sentence, ...partNames.map((part) => describePart(model, part))]);
    return { content, width, height, background, colour, font, description };
  };
}
