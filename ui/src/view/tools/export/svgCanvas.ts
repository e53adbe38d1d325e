/** A canvas whose drawing is SVG. It can do what the timeline needs. */
import type { Painter } from "../../playground/timeline/chart/paintAxis";
import { newElement, portableFonts } from "./standaloneSvg";

type State = Pick<Painter, "fillStyle" | "strokeStyle" | "globalAlpha" | "lineWidth" | "lineCap" | "lineJoin" | "font" | "textAlign" | "textBaseline">;

const anchors: Partial<Record<CanvasTextAlign, string>> = { center: "middle", right: "end" };

export class SvgCanvas implements Painter {
  fillStyle: State["fillStyle"] = "#000";
  strokeStyle: State["strokeStyle"] = "#000";
  globalAlpha = 1;
  lineWidth = 1;
  lineCap: CanvasLineCap = "butt";
  lineJoin: CanvasLineJoin = "miter";
  font = "";
  textAlign: CanvasTextAlign = "left";
  textBaseline: CanvasTextBaseline = "alphabetic";
  readonly drawing = newElement("g", {});
  #dash: readonly number[] = [];
  #path = "";
  #group: SVGElement = this.drawing;
  #saved: { readonly state: State; readonly group: SVGElement }[] = [];
  #clips = 0;

  save(): void {
    const { fillStyle, strokeStyle, globalAlpha, lineWidth, lineCap, lineJoin, font, textAlign, textBaseline } = this;
    this.#saved.push({ state: { fillStyle, strokeStyle, globalAlpha, lineWidth, lineCap, lineJoin, font, textAlign, textBaseline }, group: this.#group });
  }

  restore(): void {
    const saved = this.#saved.pop();
    if (!saved) return;
    Object.assign(this, saved.state);
    this.#group = saved.group;
  }

  translate(x: number, y: number): void {
    this.#group = this.#add("g", { transform: `translate(${round(x)} ${round(y)})` });
  }

  setLineDash(segments: Iterable<number>): void {
    this.#dash = [...segments];
  }

  clearRect(): void {
    this.drawing.replaceChildren();
  }

  beginPath(): void {
    this.#path = "";
  }

  moveTo(x: number, y: number): void {
    this.#path += `M${round(x)} ${round(y)}`;
  }

  lineTo(x: number, y: number): void {
    this.#path += `L${round(x)} ${round(y)}`;
  }

  /** Always a whole circle. */
  arc(x: number, y: number, radius: number): void {
    const half = `a${radius} ${radius} 0 1 1`;
    this.#path += `M${round(x + radius)} ${round(y)}${half} ${-2 * radius} 0${half} ${2 * radius} 0`;
  }

  rect(x: number, y: number, width: number, height: number): void {
    this.#path += `M${round(x)} ${round(y)}h${round(width)}v${round(height)}h${round(-width)}Z`;
  }

  clip(): void {
    const id = `clip-${++this.#clips}`;
    this.#add("clipPath", { id }).append(newElement("path", { d: this.#path }));
    this.#group = this.#add("g", { "clip-path": `url(#${id})` });
  }

  fill(): void {
    if (this.#path) this.#add("path", { d: this.#path, fill: this.fillStyle });
  }

  fillRect(x: number, y: number, width: number, height: number): void {
    this.#add("rect", { x: round(x), y: round(y), width: round(width), height: round(height), fill: this.fillStyle });
  }

  stroke(): void {
    const dash: Record<string, string> = this.#dash.length > 0 ? { "stroke-dasharray": this.#dash.join(" ") } : {};
    if (this.#path) this.#add("path", { d: this.#path, fill: "none", ...this.#strokeAttributes(), "stroke-linecap": this.lineCap, ...dash });
  }

  fillText(text: string, x: number, y: number): void {
    this.#text(text, x, y, { fill: this.fillStyle });
  }

  strokeText(text: string, x: number, y: number): void {
    this.#text(text, x, y, { fill: "none", ...this.#strokeAttributes() });
  }

  #strokeAttributes() {
    return { stroke: this.strokeStyle, "stroke-width": this.lineWidth, "stroke-linejoin": this.lineJoin };
  }

  #text(text: string, x: number, y: number, attributes: Readonly<Record<string, unknown>>): void {
    const [, weight = "400", size, family] = /^(?:(\d+) )?([\d.]+)px (.*)$/.exec(this.font)!;
    // Not every program knows baselines.
    const down = this.textBaseline === "middle" ? Number(size) * 0.35 : 0;
    const font = { "font-size": size, "font-weight": weight, "font-family": portableFonts(family), "text-anchor": anchors[this.textAlign] ?? "start" };
    this.#add("text", { x: round(x), y: round(y + down), ...font, ...attributes }).textContent = text;
  }

  #add(name: string, attributes: Readonly<Record<string, unknown>>): SVGElement {
    const element = newElement(name, this.globalAlpha < 1 && name !== "g" && name !== "clipPath" ? { ...attributes, opacity: round(this.globalAlpha) } : attributes);
    this.#group.append(element);
    return element;
  }
}

function round(value: number): number {
  return Math.round(value * 100) / 100;
}
