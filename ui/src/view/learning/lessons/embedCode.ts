/** As large as a lesson needs to show its text beside the stage. */
const size = 'width="1200" height="700"';

function escapeAttribute(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** The HTML that shows an address in another page. title: what a screen reader calls the frame. */
export function embedCode(url: string, title: string): string {
  return `<iframe src="${escapeAttribute(url)}" title="${escapeAttribute(title)}" ${size}></iframe>`;
}
