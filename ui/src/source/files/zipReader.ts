/** The part of zip.js that the page uses, loaded with the first zip file. */
export { ERR_EOCDR_NOT_FOUND, Uint8ArrayReader, ZipReader } from "@zip.js/zip.js/lib/zip-core.js";
