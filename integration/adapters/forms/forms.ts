/** The same text as different editors, shells and systems save it. */
export const FORMS: Readonly<Record<string, (text: string) => string | Buffer>> = Object.freeze({
  "as it is": (text) => text,
  "with a byte order mark": (text) => `\uFEFF${text}`,
  "in UTF-16": (text) => Buffer.from(`\uFEFF${text}`, "utf16le"),
  "in UTF-16 of the other order": (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
  "with line ends of Windows": (text) => text.replaceAll("\n", "\r\n"),
  "with line ends of old Macs": (text) => text.replaceAll("\n", "\r"),
  "without the last line end": (text) => text.trimEnd(),
  "with blank lines": (text) => `\n${text.replaceAll("\n", "\n \n")}\n`,
  "with blanks at the line ends": (text) => text.replaceAll("\n", " \t\n"),
  "with blanks from a web page": (text) => text.replaceAll(" ", "\u00A0"),
});

/** Files that are not a list. */
export const OTHERS: Readonly<Record<string, string | Buffer>> = Object.freeze({
  "a web page": "<!doctype html>\n<html><body>502 Bad Gateway</body></html>\n",
  "an archive": Buffer.from("1f8b0800000000000003cb48cdc9c95728cf2fca49010085114a0d0b000000", "hex"),
  "a configuration": "nodes:\n  - host: one\n    weight: 5\n",
  "a secret": "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIA\n-----END PRIVATE KEY-----\n",
});
