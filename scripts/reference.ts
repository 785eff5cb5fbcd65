/**
 * `npm run docs:reference`: writes the page on settings, and the option tables in the adapters' READMEs, from the
 * types of the settings; and the tables of other pages that repeat the code. With `--check` it writes nothing, and
 * fails if a file is out of date.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { generatedTables } from "./lib/generated-tables.ts";
import { PageError } from "./lib/markdown-tables.ts";
import { FACTORY_NAME, settingsPage, withOptions } from "./lib/settings-page.ts";
import { SettingsReader } from "./lib/settings-reader.ts";
import { publicModules, writeSourceProject } from "./lib/source-project.ts";
import { REPOSITORY, workspacePackages } from "./lib/workspace.ts";

const PAGE = "docs/reference/settings.md";
const packages = workspacePackages();
const modules = publicModules(packages);
const fileOf = (specifier: string): string => {
  const module = modules.find((each) => each.specifier === specifier);
  if (module === undefined) throw new Error(`No package exports ${specifier}.`);
  return module.file;
};

using reader = new SettingsReader(writeSourceProject(join(REPOSITORY, ".cache/reference"), modules));
const settings = reader.settings(fileOf("@rollcall/cluster"), "ClusterSettings");
const host = {
  entities: reader.options(fileOf("@rollcall/entities"), "EntitySpec", ["actor"]),
  singletons: reader.options(fileOf("@rollcall/cluster/actors"), "SingletonOptions", ["actor"]),
  workers: reader.options(fileOf("@rollcall/entities"), "WorkerSpec", ["actor"]),
};
const adapters = packages
  .filter(({ isAdapter }) => isAdapter)
  .map((adapter) => ({
    name: adapter.manifest.name,
    readme: `adapters/${basename(adapter.folder)}/README.md`,
    factories: publicModules([adapter])
      .flatMap(({ file }) => reader.functions(file, FACTORY_NAME))
      .sort((a, b) => a.name.localeCompare(b.name, "en")),
  }));
const read = (file: string) => (existsSync(join(REPOSITORY, file)) ? readFileSync(join(REPOSITORY, file), "utf8") : "");
const outdated = [
  { file: PAGE, text: settingsPage(settings, host, adapters) },
  ...adapters.map((adapter) => ({ file: adapter.readme, text: withOptions(read(adapter.readme), adapter) })),
  ...(await generatedTables(read).catch(askForChange)),
].filter(({ file, text }) => read(file) !== text);

if (reader.problems.length > 0) {
  console.error(reader.problems.join("\n"));
  process.exitCode = 1;
} else if (outdated.length === 0) {
  console.log(`${PAGE}, the options of the adapters and the generated tables are up to date.`);
} else if (process.argv.includes("--check")) {
  for (const { file } of outdated)
    console.error(`${file} is out of date. Run "npm run docs:reference", and commit it.`);
  process.exitCode = 1;
} else {
  for (const { file, text } of outdated) {
    writeFileSync(join(REPOSITORY, file), text);
    console.log(`${file} is written.`);
  }
}

/** A change that a page needs is reported like the other problems, without a stack trace. */
function askForChange(error: unknown): [] {
  if (!(error instanceof PageError)) throw error;
  reader.problems.push(error.message);
  return [];
}
