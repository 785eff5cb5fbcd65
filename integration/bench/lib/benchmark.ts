import { cpus, loadavg } from "node:os";
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { flag, type Option } from "./options.ts";
import { verdicts } from "./verdicts.ts";

type Options = Readonly<Record<string, Option<unknown>>>;
type Values<Declared extends Options> = { readonly [Name in keyof Declared]: ReturnType<Declared[Name]["read"]> };

const COMMON = {
  quick: flag("a short run"),
  check: flag("exit with 1 if a limit was missed"),
  help: flag("print this help"),
};

/**
 * Reads the command line, measures, and ends the process, including the nodes that still run in it. The exit code is 1
 * for a missed limit with `--check`, 2 for a wrong command line, and 130 after Ctrl-C.
 *
 * @param declared the options besides `--quick`, `--check` and `--help`. It may describe `--quick` in its own words.
 */
export async function benchmark<Declared extends Options>(
  declared: Declared,
  measure: (options: Values<Declared & typeof COMMON>) => Promise<void> | void,
): Promise<never> {
  const options = readCommandLine({ ...COMMON, ...declared });
  const load = loadavg().map((average) => average.toFixed(1));
  console.log(`${cpus().length} × ${cpus()[0]?.model}, Node.js ${process.version}, load ${load.join(" ")}`);
  await measure(options as Values<Declared & typeof COMMON>);
  process.exit(!verdicts.conclude() && options.check ? 1 : 0);
}

function readCommandLine(options: Options): Record<string, unknown> {
  let context = "";
  try {
    const { values } = parseArgs({ options });
    if (values.help) {
      console.log(help(options));
      process.exit(0);
    }
    const read: Record<string, unknown> = {};
    for (const [name, option] of Object.entries(options)) {
      context = `--${name} takes ${option.takes}; `;
      read[name] = option.read(values[name]?.toString(), values.quick === true);
    }
    return read;
  } catch (error) {
    console.error(`${context}${(error as Error).message}\n\n${help(options)}`);
    process.exit(2);
  }
}

function help(options: Options): string {
  const lines = [`npm run bench -- ${basename(process.argv[1] ?? "", ".ts")} [options]`, ""];
  for (const [name, { about, takes }] of Object.entries(options)) {
    lines.push(`  --${name.padEnd(10)} ${about}`);
    if (takes !== undefined) lines.push(`${" ".repeat(17)}${takes}`);
  }
  return lines.join("\n");
}
