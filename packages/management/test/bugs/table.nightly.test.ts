import { bugTable } from "./table.js";

bugTable(1, 60);
bugTable(3, 60);
