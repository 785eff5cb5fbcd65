import { createHash } from "node:crypto";

/**
 * Chooses lines at random, and returns them as ranges for StrykerJS, which then makes each mutant that fits into one of them.
 * The choice depends on the text of a line and not on its number, so a seed keeps its sample while other lines change.
 *
 * @param share from 0 to 1
 */
export function sampledLines(file: string, source: string, seed: number, share: number): string[] {
  return source.split("\n").flatMap((line, at) => {
    const draw = createHash("sha256").update(`${seed} ${file} ${line.trim()}`).digest().readUInt32BE() / 2 ** 32;
    return draw < share && line.trim() !== "" ? [`${file}:${at + 1}-${at + 1}`] : [];
  });
}
