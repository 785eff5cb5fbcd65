/** `npm run release`: the steps of a release. See RELEASING.md. */
import { parseArgs } from "node:util";
import { REPOSITORY } from "./lib/workspace.ts";
import { pack, publish, publishFirst } from "./release/publish.ts";
import { version } from "./release/version.ts";

const HELP = `npm run release -- version
npm run release -- first --registry URL --repository URL [--remote NAME]
npm run release -- pack --repository URL --archives FOLDER
npm run release -- publish --registry URL --archives FOLDER [--remote NAME]

  version            turns the changesets into versions and changelogs, which you then commit
  first              logs in to npm if necessary, checks that the scope is yours, builds, packs and publishes. It is for
                     packages that npm does not have yet, and needs a terminal, in which npm asks for the second factor
  pack               writes an archive of each built package
  publish            publishes the archives whose versions are missing in the registry, and pushes a tag for each
                     version. It needs no installed modules. If it fails, run it again: it does the rest

  --archives FOLDER  where the archives are. Choose a folder outside the repository, or one that Git ignores
  --registry URL     the npm registry to publish to. It has no default, and overrides the settings of npm
  --repository URL   the web address of this repository on GitHub. The links in the packages lead there
  --remote NAME      the Git remote that gets the tags. Default: origin`;

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    archives: { type: "string" },
    help: { type: "boolean" },
    registry: { type: "string" },
    remote: { type: "string", default: "origin" },
    repository: { type: "string" },
  },
});

/** @returns the value of an option, without a final `/` */
function webAddress(option: "registry" | "repository"): string {
  const value = values[option] ?? "";
  if (/^https?:\/\/[^@?#]+$/.test(value) && URL.canParse(value)) return value.replace(/\/+$/, "");
  throw new Error(`--${option} needs a URL that begins with https:// or http://, without credentials or a query.`);
}

const repository = () => webAddress("repository").replace(/\.git$/, "");

function archives(): string {
  if (values.archives) return values.archives;
  throw new Error("--archives needs a folder.");
}

try {
  const command = positionals.join(" ");
  if (values.help || !["version", "first", "pack", "publish"].includes(command)) {
    console.log(HELP);
    process.exitCode = values.help ? 0 : 2;
  } else if (command === "version") {
    version(REPOSITORY);
  } else if (command === "pack") {
    pack(REPOSITORY, { repository: repository(), archives: archives() });
  } else {
    const target = { registry: webAddress("registry"), remote: values.remote };
    if (command === "first") await publishFirst(REPOSITORY, { ...target, repository: repository() });
    else await publish(REPOSITORY, { ...target, archives: archives() });
  }
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
