import { resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import type { Readable, Writable } from "node:stream";
import { parseArgs } from "node:util";
import { createProject } from "./create-project.js";
import { projectNames } from "./project-name.js";

const USAGE = `Usage: npm create @rollcall/discovery [name] -- [options]
       create-discovery [name] [options]

Makes a project for a new discovery plugin: it builds, lints, and passes the conformance suite against a small registry.

  name                 the mechanism, such as redis or my-registry
  --folder PATH        where the project is made (default: the name)
  --no-announce        for a mechanism in which instances cannot register themselves
  --backend            add a lease and a backend, for a registry with compare-and-set
  --packages FOLDER    take Rollcall's packages from .tgz files in this folder instead of the npm registry
  --help
`;

/** The streams of a process. */
export interface Terminal {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** @returns the exit code: 0 on success, 1 if the project cannot be made, 2 for invalid arguments */
export async function runProgram(args: readonly string[], terminal: Terminal): Promise<number> {
  const { stdin, stdout, stderr } = terminal;
  const refuse = (error: unknown, code: number) => {
    stderr.write(`create-discovery: ${(error as Error).message}\n`);
    return code;
  };
  let request: ReturnType<typeof readArguments>;
  try {
    request = readArguments(args);
  } catch (error) {
    return refuse(error, 2);
  }
  if (request.help) {
    stdout.write(USAGE);
    return 0;
  }
  if (request.name === undefined && !stdin.isTTY) return refuse(new Error(`give a name.\n\n${USAGE}`), 2);
  const answers = request.name === undefined ? await ask(terminal) : { name: request.name, announces: true };
  if (answers === undefined) return 130;
  try {
    const names = projectNames(answers.name);
    const folder = request.folder ?? names.mechanism;
    const announces = request.announces && answers.announces;
    createProject({
      names,
      folder: resolve(folder),
      announces,
      hasBackend: request.backend,
      packages: request.packages,
    });
    stdout.write(`Made ${names.packageName} in ${folder}. Now:

  cd ${folder}
  ${installation()}
  npm test          # builds, lints, and runs the conformance suite
  npm start         # two nodes find each other

Then replace the requests in src/, and the small registry test/registry.js, which the test and the example start.
`);
    return 0;
  } catch (error) {
    return refuse(error, 1);
  }
}

/** npm scripts prefer a Node.js that is installed in the project. */
function installation(): string {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) >= 26) return "npm install";
  return `# The project needs Node.js 26 or newer, and this is ${node}. The next line adds one to the project.
  npm install --save-dev node@26`;
}

function readArguments(args: readonly string[]) {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    allowNegative: true,
    options: {
      folder: { type: "string" },
      announce: { type: "boolean", default: true },
      backend: { type: "boolean", default: false },
      packages: { type: "string" },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  // "My Registry" without quotes.
  const name = positionals.length === 0 ? undefined : positionals.join("-");
  const { announce: announces, backend, folder, help, packages } = values;
  return { name, announces, backend, folder, help, packages };
}

/** @returns undefined after Ctrl-C or Ctrl-D */
async function ask({ stdin, stdout }: Terminal): Promise<{ name: string; announces: boolean } | undefined> {
  const questions = createInterface({ input: stdin, output: stdout });
  const ended = new Promise<undefined>((resolve) => questions.once("close", () => resolve(undefined)));
  const answer = (question: string) => Promise.race([questions.question(question), ended]);
  try {
    const name = await answer("Name of the mechanism, such as redis or my-registry: ");
    const announces = name && (await answer("Can instances register themselves in it? (Y/n) "));
    if (name === undefined || announces === undefined) return undefined;
    return { name, announces: !/^\s*n/i.test(announces) };
  } finally {
    questions.close();
  }
}
