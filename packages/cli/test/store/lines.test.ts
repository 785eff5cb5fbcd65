import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { linesOf } from "../../src/store/file/lines.js";

async function readInto(lines: string[], bytes: Buffer, chunkBytes: number): Promise<void> {
  const starts = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, at) => at * chunkBytes);
  const chunks = Readable.from(starts.map((start) => bytes.subarray(start, start + chunkBytes)));
  for await (const some of linesOf(chunks)) lines.push(...some);
}

it.each([1, 2, 3, 7, 100])("chunks of %i bytes give the same lines, up to the first invalid one", async (size) => {
  const valid = Buffer.from("\nü🛒\r\n\n last");
  const lines: string[] = [];
  await readInto(lines, valid, size);
  expect(lines).toEqual(["", "ü🛒", "", "last"]);
  for (const rest of ["\n\xff", "\n\xff\n", "\n\xff\nafter\n"]) {
    const before: string[] = [];
    const damaged = Buffer.concat([valid, Buffer.from(rest, "latin1")]);
    await expect(readInto(before, damaged, size)).rejects.toThrow("is not valid UTF-8");
    expect(before).toEqual(lines);
  }
});
