/** Rewrites the links of a Markdown page that moves out of the repository. */
import { posix } from "node:path";

/** Returns the new link to a file of the repository, or undefined if readers of the moved page do not have the file. */
export type Locate = (file: string) => string | undefined;

const FENCED = /^ *(?<fence>`{3,}).*\n[\s\S]*?^ *\k<fence>`* *$/;
const CODE = /(?<ticks>`+)[^`]+\k<ticks>/;
/** Its text can span lines, and can contain code or an image. */
const INLINE = /!?\[(?<text>(?:`[^`]*`|\[[^\]]*\]|[^[\]`])*)\]\(<?(?<inline>[^()\s>]+)>?(?:\s+["'][^)]*)?\)/;
const DEFINITION = /^ {0,3}\[(?<label>[^\]]+)\]: *<?(?<defined>[^\s>]+).*/;
const ATTRIBUTE = /\b(?:src|srcset|href)="(?<attribute>[^"\s]+)"/;
/** Code is matched too, so that nothing in it is taken for a link. */
const PART = new RegExp([FENCED, CODE, INLINE, DEFINITION, ATTRIBUTE].map(({ source }) => source).join("|"), "gm");
/** A link to another site, or to a heading of the same page. */
const UNCHANGED = /^([a-z][a-z\d+.-]*:|#)/i;

/**
 * Points each relative link and image to the new place of its file. A link to a file that readers do not have becomes
 * plain text, which says where the file is.
 *
 * @param folder of the page in the repository
 */
export function relink(markdown: string, folder: string, locate: Locate): string {
  return markdown.replaceAll(PART, (part, ...rest) => {
    const { text, inline, label, defined, attribute }: Partial<Record<string, string>> = rest.at(-1);
    const target = inline ?? defined ?? attribute;
    if (target === undefined) return part;
    const [path = ""] = target.split("#");
    const file = posix.join(folder, path);
    const moved = UNCHANGED.test(target) ? path : locate(file);
    const shown = text === undefined ? undefined : relink(text, folder, locate);
    if (moved !== undefined) {
      const link = moved + target.slice(path.length);
      if (shown !== undefined) return `${part.startsWith("!") ? "!" : ""}[${shown}](${link})`;
      return label === undefined ? part.replace(`"${target}"`, () => `"${link}"`) : `[${label}]: ${link}`;
    }
    const place = `\`${file}\` in the repository`;
    if (shown !== undefined) return shown.replaceAll("`", "") === file ? place : `${shown} (${place})`;
    return label === undefined ? "" : `\\[${label}]: ${place}`;
  });
}
