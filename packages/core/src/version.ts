/** The version of this package. `npm run format` writes this file from its manifest. */
export const VERSION: string = "0.1.0";
