import * as fc from "fast-check";

const SURROGATES = { first: 0xd800, count: 0x800 };

/** Any Unicode character, as the `unit` of `fc.string`. The unit `"binary"` takes seconds to build a table of them. */
export const anyCharacter = fc.nat(0x10ffff - SURROGATES.count).map(
  (index) => String.fromCodePoint(index < SURROGATES.first ? index : index + SURROGATES.count),
  // With the inverse, fast-check also tries strings such as `__proto__`.
  (character) => {
    if (typeof character !== "string" || [...character].length !== 1) throw new Error("not one character");
    const code = character.codePointAt(0) as number;
    return code < SURROGATES.first ? code : code - SURROGATES.count;
  },
);
