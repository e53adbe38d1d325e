/** A picture for other programs: a figure with a caption and a description, as SVG or PNG. */
import { catalog, inXml, t } from "../../../i18n";
import { wrapText } from "../../widgets/fitText";
import { newElement, portableFonts } from "./standaloneSvg";

export interface Figure {
  readonly content: Node | null;
  readonly width: number;
  readonly height: number;
  readonly background: string;
  readonly colour: string;
  readonly font: string;
  /** For people who cannot see the picture. */
  readonly description: string;
}

export interface Picture {
  readonly svg: string;
  readonly width: number;
  readonly height: number;
}

const captionPixels = 17;
const lineHeight = 24;
const margin = 20;
const timeWidth = 100;

/** time: in an animation, next to the caption. */
export function drawPicture({ content, width, height, background, colour, font, description }: Figure, caption: string, time = ""): Picture {
  const lines = wrap(caption, width - 2 * margin - (time ? timeWidth : 0), font);
  const rows = Math.max(lines.length, time ? 1 : 0);
  const total = height + (rows > 0 ? rows * lineHeight + margin : 0);
  const text = { "font-family": portableFonts(font), "font-size": captionPixels, fill: colour };
  const { tag } = catalog();
  const root = newElement(
    "svg",
    { width, height: total, viewBox: `0 0 ${width} ${total}`, role: "img", lang: tag, "xml:lang": tag },
    newElement("title", {}, caption || t("A Raft cluster")),
    newElement("desc", {}, description),
    newElement("rect", { width, height: total, fill: background }),
    ...(content ? [content.cloneNode(true)] : []),
    ...(time ? [newElement("text", { ...text, x: width - margin, y: height + captionPixels, "text-anchor": "end" }, time)] : []),
    ...lines.map((line, i) => newElement("text", { ...text, x: margin, y: height + captionPixels + i * lineHeight }, line)),
  );
  return { svg: inXml(new XMLSerializer().serializeToString(root)), width, height: total };
}

const measure = document.createElement("canvas").getContext("2d")!;

function wrap(text: string, width: number, font: string): readonly string[] {
  measure.font = `${captionPixels}px ${portableFonts(font)}`;
  return wrapText(text.trim().replace(/\s+/g, " "), width, Infinity, (part) => measure.measureText(part).width);
}

/** The page's content security policy allows data URLs for pictures, and no others. */
export function pictureUrl({ svg }: Picture): string {
  return `data:image/svg+xml;charset=utf-8,${encodeURIComponent(svg)}`;
}

export async function paintPicture(picture: Picture, canvas: HTMLCanvasElement, scale: number): Promise<CanvasRenderingContext2D> {
  const image = new Image();
  image.src = pictureUrl(picture);
  await image.decode();
  canvas.width = Math.round(picture.width * scale);
  canvas.height = Math.round(picture.height * scale);
  const context = canvas.getContext("2d", { willReadFrequently: true })!;
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return context;
}

export async function encodePng(picture: Picture): Promise<Blob> {
  const canvas = document.createElement("canvas");
  await paintPicture(picture, canvas, 2);
  const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, "image/png"));
  if (!blob) throw new Error(t("the browser could not encode the picture"));
  return blob;
}

export interface AnimationEncoder {
  add(context: CanvasRenderingContext2D, millis: number): void | Promise<void>;
  finish(): Promise<Blob>;
  cancel?(): Promise<void>;
}
