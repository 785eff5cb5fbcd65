import { existsSync } from "node:fs";
import { invalidUrl, strayCharactersOf, warnOfUrl } from "@rollcall/core/adapter";

/** What a shell or another driver would interpret. The adapter does not, because a file with such a name may have the data. */
const LITERAL_PARTS: readonly (readonly [RegExp, part: string, correction: string])[] = [
  [/^~([/\\]|$)/, "the ~", "write the home folder in full"],
  [/^(jdbc:)?sqlite3?:/i, "the scheme", "remove the scheme, or give the URL to backendFromUrl"],
  [/^(Data ?Source|Filename)=/i, "the name before the =", "write only the path"],
  [/\?[\w.]+=/, "the query after the ?", "remove the query"],
];

/**
 * Refuses to create a file whose name has such a part. A file that exists has the data, so it causes only a warning. A query
 * can contain a key, so no message shows the path.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function checkLiteralParts(path: string): void {
  const stray = strayCharactersOf(path);
  if (stray) report(path, `the ${stray} around the path`, `remove the ${stray}, which a .env file may have left`);
  const bare = path.trim().replace(/^["']/, "");
  for (const [pattern, part, correction] of LITERAL_PARTS)
    if (pattern.test(bare)) report(path, `${part} in the path`, correction);
}

function report(path: string, part: string, correction: string): void {
  const what = `${part} as a part of the name of its file or folder. In the option path, ${correction}.`;
  if (!existsSync(path)) throw invalidUrl(`sqlite: this node would take ${what}`);
  const keep = "To keep the present data, first stop all nodes, and move the file there, with its -wal file.";
  warnOfUrl(`sqlite: this node takes ${what} ${keep}`);
}
