import type { Plugin } from "vite";

/** An import as Vite prints it after it has removed the types: in one line. */
const NAMED_IMPORT = /^import (\{.+\}) from ("(?:\.|@rollcall\/).*");$/gm;

/**
 * Makes the sources read each of their own imports once. Vite would call a getter at each use, and one more for each
 * re-export, which slows simulated clusters down. The meaning stays the same, because the sources have no import
 * circles and change no export after they have loaded.
 */
export const constantImports: Plugin = {
  name: "constant imports",
  enforce: "post",
  transform: {
    filter: { id: /\/(packages|adapters)\/[^/]+\/src\// },
    handler: (code) => ({
      code: code.replace(NAMED_IMPORT, (_, names: string, from: string, at: number) => {
        return `import * as imported${at} from ${from}; const ${names.replaceAll(" as ", ": ")} = imported${at};`;
      }),
      // All other code stays in its line and column.
      map: null,
    }),
  },
};
