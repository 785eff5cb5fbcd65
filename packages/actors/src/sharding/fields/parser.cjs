// `host` is synchronous, and only a stored class with fields needs the parser. A `require` in a function is the one way to
// load a dependency synchronously and on demand that bundlers follow too, so this file is CommonJS.
exports.loadParser = () => require("acorn");
