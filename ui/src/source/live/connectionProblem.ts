/**
 * Finds out why a websocket does not open, which browsers do not tell. A plain request to the same address shows who refuses it; see
 * server/internal/view/web/refusals.go.
 */
import { fromCore, t } from "../../i18n";

const answerMillisMax = 10_000;
/** Most websockets have opened by then. */
const firstLookMillis = 1500;
const lookMillis = 5000;

/** Returns a sentence with the cause and the way out; "" if the websocket opens now, or if nothing answers at all. */
export async function connectionProblem(url: string, subprotocol?: string): Promise<string> {
  const probe = new URL(url.replace(/^ws/, "http"));
  // The responses of other servers cannot be read.
  if (probe.origin !== globalThis.location?.origin) return "";
  probe.searchParams.set("origin", probe.origin);
  try {
    const refusal = await refusalOf(probe);
    if (refusal) return refusal;
    const outcome = await tryWebsocket(url, subprotocol);
    if (outcome === "opened") return "";
    // This proves nothing: after a server was down, Firefox delays websockets to it for up to a minute.
    if (outcome === "waiting")
      return t("The server answers, but the websocket has not opened yet: if this lasts, allow websockets in your proxy or firewall.");
    // This tells the server, and fails if the server has stopped meanwhile.
    probe.searchParams.set("blocked", "");
    return (
      (await refusalOf(probe)) ||
      t(
        "The server answers, but websockets do not get through: the proxy or firewall in between must forward the headers Upgrade and Connection.",
      )
    );
  } catch {
    return "";
  }
}

/** Returns "" if the server would accept a websocket. Rejects if nothing answers. */
async function refusalOf(probe: URL): Promise<string> {
  const response = await fetch(probe, { cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(answerMillisMax) });
  const { ok, status, type, headers } = response;
  if (headers.has("Raftplay")) return ok || status === 426 ? "" : fromCore((await response.text()).trim());
  if (type === "opaqueredirect") {
    return t("A proxy redirects {path}, and websockets cannot follow: reload the page to log in again, or remove the redirect.", {
      path: probe.pathname,
    });
  }
  if (status >= 500)
    return t("The server is down, or its proxy cannot reach it (status {status}): check that “raftplay serve” is running.", { status });
  // A proxy may remove the header that marks the server's responses.
  if (status === 426 || (ok && headers.get("Content-Type") === "application/json")) return "";
  return t("A proxy answers in place of the server (status {status}): it must forward {path} to “raftplay serve”.", {
    status,
    path: probe.pathname,
  });
}

/** Reports whether the server says that it was started without a live cluster, so that trying again is pointless. */
export async function hasNoCluster(url: string): Promise<boolean> {
  if (!url.endsWith("/api/live")) return false;
  const response = await fetch(url.replace(/^ws/, "http"), { cache: "no-store", signal: AbortSignal.timeout(answerMillisMax) }).catch(
    () => null,
  );
  return response?.status === 404 && response.headers.has("Raftplay");
}

type Outcome = "opened" | "failed" | "waiting";

function tryWebsocket(url: string, subprotocol?: string): Promise<Outcome> {
  const socket = new WebSocket(url, subprotocol);
  return new Promise<Outcome>((resolve) => {
    socket.onopen = () => resolve("opened");
    socket.onclose = () => resolve("failed");
    setTimeout(resolve, answerMillisMax, "waiting");
  }).finally(() => socket.close());
}

/** Reports the problem of a websocket again and again. The returned function ends that, and reports "". */
export function watchForProblem(url: string, report: (problem: string) => void): () => void {
  let stopped = false;
  const look = async () => {
    const problem = await connectionProblem(url);
    if (stopped) return;
    report(problem);
    timer = setTimeout(look, lookMillis);
  };
  let timer = setTimeout(look, firstLookMillis);
  return () => {
    stopped = true;
    clearTimeout(timer);
    report("");
  };
}
