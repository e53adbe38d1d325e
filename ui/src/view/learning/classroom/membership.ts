/**
 * Remembers who a tab is in a class. sessionStorage has that for a reload. localStorage has a copy for each tab, so that a new tab can take the
 * place of one that was closed.
 *
 * A teacher's membership controls the class, so it is a secret of its tab, and sessionStorage only names the class. It has a copy only if
 * the teacher has chosen to be remembered.
 */
import { secrets } from "../../../source/secrets";
import { storeDeviceKey, TabClaims } from "../../../source/tabs";
import type { RoomCopy } from "../../../source/votes/polls";
import { tabKey } from "./classOfTab";
import type { Clusters, Shown } from "./news";
import type { TeacherNotes } from "./teacherNotes";

export interface Membership {
  readonly role: "" | "teacher" | "student";
  readonly code: string;
  readonly secret: string;
  readonly device: string;
  /** The teacher has chosen to be remembered on this computer. */
  readonly isRemembered?: boolean;
  /** That of the votes among the user's work. */
  readonly votesId?: string;
  /** With these and the votes, the teacher's page restores its room if the server is restarted. */
  readonly roomCopy?: RoomCopy;
  readonly clusters?: Clusters | null;
  readonly notes?: TeacherNotes;
  /** The step of a lesson that the teacher shows. */
  readonly step?: Shown | null;
  /** The name that the student has typed, which only one server knows. */
  readonly ownName?: string;
  /** The student's phone runs a store when the class is a cluster. */
  readonly hasVolunteered?: boolean;
  /** Only in a copy: the value of storeDeviceKey in its tab. */
  readonly storeDevice?: string;
}

interface Copy extends Membership {
  readonly savedMillis: number;
  /** The student has chosen to leave. With the code, they are still the same device, and have no second vote. */
  readonly hasLeft?: boolean;
}

const copyPrefix = `${tabKey}.`;
const secretName = "class";
const keptMillis = 12 * 60 * 60 * 1000;
/** How long a tab waits for the one whose place it wants. */
const answerMillisMax = 1000;
/** A tab that answers within this time was only busy, and keeps its place. After that it was frozen, and its user has moved on. */
const busyMillisMax = 10_000;

/** The first half of a device's token is its ID. */
const nameOf = ({ role, code, device }: Membership): string => (role === "teacher" ? code : device.slice(0, 32));

export class Memberships {
  readonly #claims = new TabClaims(tabKey);
  readonly #replaced: () => void;
  readonly #tabStorage: () => Storage;
  readonly #secrets: Map<string, unknown>;
  #held = "";
  #busyTimer: ReturnType<typeof setTimeout> | undefined;

  /** replaced is called when another tab turns out to be the same member. */
  constructor(replaced: () => void, tabStorage: () => Storage = () => sessionStorage, tabSecrets: Map<string, unknown> = secrets) {
    this.#replaced = replaced;
    this.#tabStorage = tabStorage;
    this.#secrets = tabSecrets;
  }

  /** What this tab was before a reload. A teacher has no secret if the tab was closed since, and the teacher is not remembered. */
  load(): Membership | null {
    const member = attempt(() => JSON.parse(this.#tabStorage().getItem(tabKey) ?? "null") as Membership | null);
    // Up to version 0.4, sessionStorage has a teacher's whole membership.
    return member?.role === "teacher" ? (this.#teachers().find(({ code }) => code === member.code) ?? member) : member;
  }

  save(member: Membership): void {
    const { role, code } = member;
    const teaches = role === "teacher";
    if (teaches) this.#secrets.set(secretName, member);
    attempt(() => this.#tabStorage().setItem(tabKey, JSON.stringify(teaches ? { role, code, secret: "", device: "" } : member)));
    const name = role ? nameOf(member) : "";
    if (name !== this.#held) this.#hold(name, -Date.now());
    if (!name) return;
    if (teaches && !member.isRemembered) return void attempt(() => localStorage.removeItem(copyPrefix + name));
    attempt(() => {
      const copy: Copy = { ...member, savedMillis: Date.now(), storeDevice: this.#tabStorage().getItem(storeDeviceKey) ?? "" };
      localStorage.setItem(copyPrefix + name, JSON.stringify(copy));
    });
  }

  /** For a class that has ended. */
  forget(code: string): void {
    if (this.#teachers()[0]?.code === code) this.#secrets.delete(secretName);
    for (const copy of copies()) if (copy.code === code) localStorage.removeItem(copyPrefix + nameOf(copy));
  }

  /** No new tab returns to this class by itself. */
  markLeft(code: string): void {
    for (const copy of copies().filter((copy) => copy.code === code)) {
      attempt(() => localStorage.setItem(copyPrefix + nameOf(copy), JSON.stringify({ ...copy, hasLeft: true })));
    }
  }

  /** The most recent student whose tab was closed during a class. A teacher who has tried their class as a student is not one. */
  async closedStudent(): Promise<Membership | null> {
    const taught = this.#teachers().map(({ code }) => code);
    return this.#firstFree(copies().filter(({ code, hasLeft }) => !hasLeft && !taught.includes(code)));
  }

  /** Continues as a member, unless another tab answers that it is this one, such as the tab of which this is a duplicate. */
  continueAs(member: Membership): void {
    const { storeDevice } = member;
    if (storeDevice !== undefined) attempt(() => this.#tabStorage().setItem(storeDeviceKey, storeDevice));
    this.#hold(nameOf(member), Date.now());
    this.#busyTimer = setTimeout(() => this.#hold(nameOf(member), -Date.now()), busyMillisMax);
  }

  release(): void {
    this.#hold("", 0);
  }

  /** A student who is in no tab any more: that with the given token if possible, or else the most recent one. */
  async findStudent(code: string, device: string): Promise<Membership | null> {
    const students = copies().filter((copy) => copy.role === "student" && copy.code === code);
    const own = students.filter((student) => student.device === device);
    const free = await this.#firstFree([...own, ...students.filter((student) => student.device !== device)]);
    // A tab may have a token without a copy. The server ignores the token if it is of another class.
    return free ?? (device && own.length === 0 ? { role: "student", code, secret: "", device } : null);
  }

  /** The most recent class that this tab or a remembered teacher has taught, has not been ended, and is in no tab any more. */
  closedClass(): Promise<Membership | null> {
    return this.#firstFree(this.#teachers());
  }

  /** That of this tab is first. The copies of earlier versions lack isRemembered. */
  #teachers(): Membership[] {
    const own = this.#secrets.get(secretName) as Membership | undefined;
    const remembered = copies().flatMap((copy) => (copy.role === "teacher" ? { ...copy, isRemembered: true } : []));
    return own ? [own, ...remembered] : remembered;
  }

  async #firstFree(candidates: readonly Membership[]): Promise<Membership | null> {
    // This leaves the claim of this tab as it is.
    const claims = new TabClaims(tabKey);
    try {
      for (const copy of candidates) if (await claims.isFree(nameOf(copy), Date.now(), answerMillisMax)) return copy;
      return null;
    } finally {
      claims.close();
    }
  }

  /** Ranks are times. Among tabs that want a place, the first one wins. Those that have it use negative times, so that the last one wins. */
  #hold(name: string, rank: number): void {
    clearTimeout(this.#busyTimer);
    this.#held = name;
    if (!name) return this.#claims.release();
    this.#claims.claim(name, rank, () => {
      this.release();
      this.#replaced();
    });
  }
}

/** The most recent one first. It deletes those that are old or damaged. */
function copies(): Copy[] {
  const keys = attempt(() => Array.from({ length: localStorage.length }, (_, i) => localStorage.key(i) ?? "")) ?? [];
  const kept: Copy[] = [];
  for (const key of keys.filter((key) => key.startsWith(copyPrefix))) {
    const copy = attempt(() => JSON.parse(localStorage.getItem(key) ?? "") as Copy);
    if (typeof copy?.device === "string" && Date.now() - copy.savedMillis < keptMillis) kept.push(copy);
    else localStorage.removeItem(key);
  }
  return kept.sort((a, b) => b.savedMillis - a.savedMillis);
}

/** Without storage, a student types the code again and joins as a new device. */
function attempt<T>(useStorage: () => T): T | null {
  try {
    return useStorage();
  } catch {
    return null;
  }
}
