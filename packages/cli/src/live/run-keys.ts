import type { KeysReport } from "@rollcall/management";
import type { OptionValues } from "../command-line/command.js";
import { EXIT_CODES } from "./connection/live-failure.js";
import type { LiveSession } from "./live-session.js";
import { keysText } from "./output/keys-text.js";

export async function keys(session: LiveSession, { type }: OptionValues): Promise<number> {
  const client = await session.connect();
  const { missing, types: all } = await client.get<KeysReport>("keys");
  const types = all.filter((each) => type === undefined || each.type === type);
  if (type !== undefined && types.length === 0) {
    session.complain(
      `no member knows the type ${type}. They know ${all.map((each) => each.type).join(", ") || "none"}.`,
    );
    return EXIT_CODES.wrong;
  }
  session.print({ types, missing }, (report) => keysText(report, session.columns, session.paint));
  return missing.length > 0 ? EXIT_CODES.wrong : EXIT_CODES.fine;
}
