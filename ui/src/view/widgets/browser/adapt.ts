/** Adapts the whole page to what browsers do to it: input methods, translation and forced colours. It is loaded right after the start. */
import "./forcedColors.css";
import { leaveKeysToInputMethod } from "./inputMethod";
import { keepTranslatedTextCurrent } from "./translation";

leaveKeysToInputMethod();
keepTranslatedTextCurrent(document.body);
