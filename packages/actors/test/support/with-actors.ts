/** Runs before each test file of a shared process, so that no test depends on which file has loaded the actors first. */
import "../../src/index.js";
