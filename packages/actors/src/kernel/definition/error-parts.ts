/**
 * Remembers which objects are inside an error that is being encoded. An object of an unregistered class is usually
 * refused. Inside an error it is not, because the refusal would take the place of that error.
 */

const partsOfErrors = new WeakSet<object>();
/** An error can lead to a socket, and from there to most of the heap. */
const MAX_PARTS = 1_000;

/** Notes the objects in the fields of an error that is about to be encoded. @returns the fields */
export function notePartsOfError<Fields>(fields: Fields): Fields {
  const parts = new Set<unknown>([fields]);
  for (const part of parts) {
    if (typeof part !== "object" || part === null || ArrayBuffer.isView(part)) continue;
    partsOfErrors.add(part);
    if (parts.size > MAX_PARTS) continue;
    const inner = part instanceof Map || part instanceof Set ? part.values() : Object.values(part);
    for (const each of inner) if (typeof each === "object") parts.add(each);
  }
  return fields;
}

export function isPartOfError(value: object): boolean {
  return partsOfErrors.has(value);
}
