/** The last line of each package's README. It is also true for a package that does not install the cluster. */
export const POINTER: string =
  "The guides come with `@rollcall/cluster`. Once it is installed, start at `node_modules/@rollcall/cluster/docs/README.md`.";

/** A README that has the pointer. A pointer that is already there stays in its place. */
export function withPointer(readme: string): string {
  return readme.includes(POINTER) ? readme : `${readme.trimEnd()}\n\n${POINTER}\n`;
}
