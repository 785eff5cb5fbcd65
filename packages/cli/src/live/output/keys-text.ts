import { addressOf, enumerate } from "@rollcall/core/internal";
import type { KeysReport } from "@rollcall/management";
import { KEY_LISTS } from "@rollcall/management/internal";
import type { Palette } from "../../terminal/terminal.js";
import { wrap } from "../../terminal/text.js";

/** The text of `rollcall keys`. Keys end their lines and are not cut, so that they can be copied. */
export function keysText({ missing, types }: KeysReport, width: number, paint: Palette): string {
  const blocks = types.map((type) => {
    const lists = KEY_LISTS.filter(({ list }) => type[list].length > 0).flatMap(({ figure, list, title }) => {
      const rows = type[list].map((each) => [figure(each), each.key] as const);
      const widest = Math.max(...rows.map(([text]) => text.length));
      return [`  ${paint("dim", title)}`, ...rows.map(([text, key]) => `    ${text.padStart(widest)}  ${key}`)];
    });
    return [paint("bold", type.type), ...(lists.length > 0 ? lists : ["  No key stands out."])].join("\n");
  });
  const gaps = `There are no figures from ${enumerate(missing.map(addressOf), 5)}. rollcall top says why.`;
  return [
    ...(blocks.length > 0 ? blocks : ["The members use no entities."]),
    ...(missing.length > 0 ? [paint("red", wrap(gaps, width).join("\n"))] : []),
  ].join("\n\n");
}
