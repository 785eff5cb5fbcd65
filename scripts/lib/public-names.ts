import { API, SymbolFlags } from "typescript/sync";
import { isInternal, publicModules, writeSourceProject } from "./source-project.ts";
import type { WorkspacePackage } from "./workspace.ts";

const NOTE = "# The public names of this package. Each is a promise. `npm run exports` writes this file.\n";

/**
 * The content of `exports.txt` for each package with a public entry, by path: the names of each entry, in order.
 *
 * @param workFolder must be in the repository, where dependencies are found
 */
export function publicNames(packages: readonly WorkspacePackage[], workFolder: string): Map<string, string> {
  const tsconfig = writeSourceProject(workFolder, publicModules(packages));
  const api = new API();
  try {
    const project = api.createSnapshot({ openProjects: [tsconfig] }).getConfiguredProject(tsconfig);
    if (project === undefined) throw new Error(`The compiler cannot open ${tsconfig}.`);
    const { checker, program } = project;
    const namesOf = (file: string): string[] => {
      const source = program.getSourceFile(file);
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is no module of the project.`);
      return checker.getExportsOfModule(module).map((each) => {
        const { flags } = (each.flags & SymbolFlags.Alias) === 0 ? each : checker.getAliasedSymbol(each);
        return (flags & SymbolFlags.Value) === 0 ? `type ${each.name}` : each.name;
      });
    };
    const lists = packages.flatMap((pkg): [string, string][] => {
      const entries = publicModules([pkg]).filter((module) => !isInternal(module));
      const parts = entries.map(({ file, specifier }) => `\n[${specifier}]\n${namesOf(file).sort().join("\n")}\n`);
      return parts.length === 0 ? [] : [[`${pkg.folder}/exports.txt`, NOTE + parts.join("")]];
    });
    return new Map(lists);
  } finally {
    api.close();
  }
}

/** The lines that only one of two lists has, each with its entry. */
export function differences(listed: string, exported: string): string[] {
  const [before, after] = [linesOf(listed), linesOf(exported)];
  return [
    ...Array.from(after.difference(before), (line) => `${line} is new`),
    ...Array.from(before.difference(after), (line) => `${line} is gone`),
  ];
}

function linesOf(list: string): Set<string> {
  const entries = list.split("\n[").slice(1);
  return new Set(
    entries.flatMap((entry) => {
      const [heading = "", ...names] = entry.trimEnd().split("\n");
      return names.map((name) => `${heading.slice(0, -1)}: ${name}`);
    }),
  );
}
