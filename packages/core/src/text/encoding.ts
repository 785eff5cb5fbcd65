import type * as Encoding from "@exodus/bytes/encoding-lite.js";

/**
 * The build copies the library into core. Because of `require`, its code runs only at the first call, so a node that
 * decodes no bytes does not pay for it. `import()` would not do, because options and URLs are read synchronously.
 */
const library = (): typeof Encoding => require("@exodus/bytes/encoding-lite.js");

/**
 * Decodes the contents of a file, as the Encoding Standard says. They are UTF-8, unless a byte order mark names UTF-16, as
 * in the files of Windows PowerShell. The mark is removed, also from a string, in which `readFile(path, "utf8")` leaves it.
 */
export function decodeText(contents: string | Uint8Array): string {
  return typeof contents === "string" ? contents.replace(/^\uFEFF/, "") : library().legacyHookDecode(contents);
}

/** The encoding in which {@link decodeText} reads these bytes. For a stream, its first chunk is enough. */
export function encodingOf(start: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  return library().getBOMEncoding(start) ?? "utf-8";
}
