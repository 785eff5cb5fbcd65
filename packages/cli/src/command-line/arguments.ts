import { parseArgs } from "node:util";
import { nearestNames, withoutLogin } from "@rollcall/core/internal";
import { type OptionSpec, type OptionSpecs, type OptionValues, UsageError } from "./command.js";

const HELP: OptionSpec = { type: "boolean", short: "h", help: "Print this help." };

/** Adds the options that every command has. */
export function withHelp(options: OptionSpecs): OptionSpecs {
  return { ...options, help: HELP };
}

/**
 * @param names those of the command's arguments, as far as it has any
 *
 * @throws UsageError that names the argument and suggests the nearest option
 */
export function readOptions(
  args: readonly string[],
  options: OptionSpecs,
  ...names: (string | undefined)[]
): OptionValues {
  const specs = withHelp(options);
  const known = Object.entries(specs).map(([name, { type, short }]) => [name, short ? { type, short } : { type }]);
  // Strict mode suggests no option, and its messages differ in form.
  const { tokens } = parseArgs({
    args: [...args],
    options: Object.fromEntries(known),
    allowPositionals: true,
    strict: false,
    tokens: true,
  });
  const values: Record<string, string | boolean> = {};
  for (const token of tokens) {
    if (token.kind === "positional") {
      const argument =
        names.find((name) => name !== undefined && values[name] === undefined) ?? names.findLast(Boolean);
      if (argument === undefined) throw new UsageError(`unexpected argument ${quoted(token.value)}`);
      // Without its text, which can contain a password.
      if (values[argument] !== undefined) throw new UsageError(`there can be only one <${argument}>`);
      values[argument] = token.value;
      continue;
    }
    if (token.kind === "option-terminator") continue;
    const spec = Object.hasOwn(specs, token.name) ? specs[token.name] : undefined;
    if (spec === undefined) throw new UsageError(`unknown option ${token.rawName}${suggestion(token.name, specs)}`);
    const what = spec.value === undefined ? token.rawName : `${token.rawName} ${spec.value}`;
    const wantsValue = spec.type === "string";
    if (wantsValue && (token.value ?? "") === "") throw new UsageError(`missing value: ${what}`);
    if (!wantsValue && token.value !== undefined) throw new UsageError(`${token.rawName} takes no value`);
    values[token.name] = token.value ?? true;
  }
  return values;
}

/** Quotes an argument for a message, without what stands before an `@`, which can be a password. */
export function quoted(argument: string): string {
  return `"${withoutLogin(argument)}"`;
}

function suggestion(typed: string, specs: OptionSpecs): string {
  const [nearest] = nearestNames(typed, Object.keys(specs));
  return nearest === undefined ? "" : `; did you mean --${nearest}?`;
}
