import { bugTable } from "./table.js";

bugTable(1, 3);
bugTable(3, 3);
