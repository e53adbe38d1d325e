/** The server gives each device a name of two English words, which every device shows in its own language. */
import { catalog, fill } from "../../../i18n";

/** A name that a student has typed stays as it is. */
export function wordName(name: string): string {
  const [first, second, ...more] = name.split(" ");
  const { core } = catalog();
  const [adjective, animal] = [core[`adjective\u0004${first}`], core[`animal\u0004${second}`]];
  const both = core["name\u0004{adjective} {animal}"];
  const isFriendly = more.length === 0 && typeof adjective === "string" && typeof animal === "string";
  return isFriendly && typeof both === "string" ? fill(both, { adjective, animal }) : name;
}
