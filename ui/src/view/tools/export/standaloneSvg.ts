/** Copies an SVG figure of the page so that it looks the same in other programs: without style sheets, variables and interaction. */
import { catalog } from "../../../i18n";

const svgNamespace = "http://www.w3.org/2000/svg";

/** Those of macOS, Windows and Linux. They come last, so that they have only the characters that the other fonts lack. */
const chineseFonts = ["'PingFang SC'", "'Microsoft YaHei'", "'Noto Sans CJK SC'"];

/** Properties that children inherit, with their initial values. */
const inheritedProperties: Readonly<Record<string, string>> = {
  fill: "rgb(0, 0, 0)",
  stroke: "none",
  "stroke-width": "1px",
  "stroke-linecap": "butt",
  "stroke-linejoin": "miter",
  "stroke-dasharray": "none",
  "stroke-dashoffset": "0px",
  "paint-order": "normal",
  "font-family": "",
  "font-size": "",
  "font-weight": "400",
  "letter-spacing": "normal",
  "text-anchor": "start",
};
const ownProperties: Readonly<Record<string, string>> = { opacity: "1", "stop-color": "rgb(0, 0, 0)", "stop-opacity": "1" };

/** What matters only on the page. */
const interactive = /^(aria-.*|data-.*|class|style|role|tabindex|transform|viewBox)$/;
const shapes = ["path", "circle", "rect", "line", "ellipse", "polygon", "polyline"];

/** Copies several elements, one above the other. */
export function copyElements(elements: Iterable<Element>): SVGElement {
  return newElement("g", {}, ...[...elements].flatMap((e) => copyElement(e) ?? []));
}

export function newElement(name: string, attributes: Readonly<Record<string, unknown>>, ...children: (Node | string)[]): SVGElement {
  const made = document.createElementNS(svgNamespace, name) as SVGElement;
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, String(value));
  made.append(...children);
  return made;
}

/** Whatever moves on the stage is an HTML element, with a figure or a gradient in it. */
function copyElement(element: Element): SVGElement | null {
  if (element instanceof SVGSVGElement) {
    const figure = copyFigure(element);
    const { x, y } = element.viewBox.baseVal ?? { x: 0, y: 0 };
    return figure && newElement("g", { transform: `translate(${-x} ${-y})` }, figure);
  }
  const style = getComputedStyle(element);
  const pixels = (value: string) => Number.parseFloat(value) || 0;
  const [width, height] = [style.width, style.height].map(pixels);
  const children = [...element.children].flatMap((e) => copyElement(e) ?? []);
  if (style.clipPath !== "none") {
    const colour = style.getPropertyValue("--tint").trim();
    const id = `fade-${colour.replace(/\W/g, "")}`;
    const stops = [0, 1].map((offset) => newElement("stop", { offset, "stop-color": colour, "stop-opacity": offset }));
    children.push(newElement("linearGradient", { id }, ...stops), newElement("path", { d: `M0 ${height / 2}L${width} 0V${height}Z`, fill: `url(#${id})` }));
  }
  if (children.length === 0 || Number(style.opacity) === 0) return null;
  const [left, top] = [pixels(style.left) + pixels(style.marginLeft), pixels(style.top) + pixels(style.marginTop)];
  const moved = styledTransform(element, style);
  return newElement("g", { transform: `translate(${left} ${top}) ${moved}`.trim(), ...(style.opacity === "1" ? {} : { opacity: style.opacity }) }, ...children);
}

/** Returns null if the element is invisible. */
function copyFigure(element: SVGElement, inherited: Readonly<Record<string, string>> = inheritedProperties): SVGElement | null {
  const style = getComputedStyle(element);
  const isDefinition = element.closest("defs") !== null;
  if (!isDefinition && (style.display === "none" || style.visibility === "hidden" || Number(style.opacity) === 0)) return null;
  const paint = (property: string) => style.getPropertyValue(property).replace(/^(rgba\(0, 0, 0, 0\)|transparent)$/, "none").replace(/^url\("(.*)"\)/, "url($1)");
  if (shapes.includes(element.localName) && !isDefinition && paint("fill") === "none" && paint("stroke") === "none") return null;
  const copy = document.createElementNS(svgNamespace, element.localName === "svg" ? "g" : element.localName);
  for (const { name, value } of element.attributes) if (!interactive.test(name) && !(name in inherited) && !(name in ownProperties)) copy.setAttribute(name, value);
  const values = Object.fromEntries(Object.keys(inherited).map((property) => [property, paint(property)]));
  const set = (property: string, value: string) => copy.setAttribute(property, property === "font-family" ? portableFonts(value) : value.replace(/px\b/g, ""));
  for (const [property, value] of Object.entries(values)) if (value !== inherited[property]) set(property, value);
  for (const [property, initial] of Object.entries(ownProperties)) {
    const value = style.getPropertyValue(property);
    if (value !== initial) set(property, value);
  }
  const transform = element.getAttribute("transform") ?? (isDefinition ? "" : styledTransform(element, style));
  if (transform) copy.setAttribute("transform", transform);
  // Its room was measured in the page's font, which a file cannot count on.
  if (element instanceof SVGTextElement && "fitted" in element.dataset) {
    copy.setAttribute("textLength", element.getComputedTextLength().toFixed(1));
    copy.setAttribute("lengthAdjust", "spacingAndGlyphs");
  }
  for (const child of element.childNodes) {
    if (child instanceof Text) copy.append(child.data);
    else if (child instanceof SVGElement) copy.append(...[copyFigure(child, values)].filter((c) => c !== null));
  }
  return copy.localName === "g" && !copy.hasChildNodes() ? null : copy;
}

/** Other programs do not know the system's own fonts by these names. */
export function portableFonts(family: string): string {
  const names = family
    .split(",")
    .map((name) => name.trim().replaceAll('"', "'"))
    .filter((name) => !/^(ui-|system-ui)/.test(name));
  return [...new Set([...names, ...(catalog().tag.startsWith("zh") ? chineseFonts : [])])].join(", ");
}

/** The transform of a style sheet or an animation, which can have a centre of its own. */
function styledTransform(element: Element, { transform, transformOrigin, transformBox }: CSSStyleDeclaration): string {
  if (transform === "none" || transform === "matrix(1, 0, 0, 1, 0, 0)") return "";
  const box = transformBox === "fill-box" && element instanceof SVGGraphicsElement ? element.getBBox() : { x: 0, y: 0 };
  const [x, y] = transformOrigin.split(" ").map((offset, i) => Number.parseFloat(offset) + (i === 0 ? box.x : box.y));
  return x === 0 && y === 0 ? transform : `translate(${x} ${y}) ${transform} translate(${-x} ${-y})`;
}
