// Has to run on any Node.js version, so that an old one gets a clear message instead of a stack trace.
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`
Rollcall needs Node.js 26 or newer, and this is ${process.version} (${process.execPath}).
Install it from https://nodejs.org, and run this again.
`);
  process.exit(1);
}
