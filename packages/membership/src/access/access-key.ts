/** The key of the access record among the values of a backend. Each node writes that record when it starts, and none deletes it. */
export const accessKeyOf = (system: string): string => `${system}/$access`;
