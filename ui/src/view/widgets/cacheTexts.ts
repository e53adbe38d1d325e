import { catalog } from "../../i18n";

/** Remembers what has been put into words about an object, until the language changes. */
export function cacheTexts<Key extends object, Texts extends object | null>(make: (key: Key) => Texts): (key: Key) => Texts {
  let language = catalog();
  let known = new WeakMap<Key, Texts>();
  return (key) => {
    if (language !== catalog()) [language, known] = [catalog(), new WeakMap()];
    let texts = known.get(key);
    if (texts === undefined) known.set(key, (texts = make(key)));
    return texts;
  };
}
