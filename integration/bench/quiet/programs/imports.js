import "@rollcall/cluster";
import "@rollcall/entities";
import "@rollcall/postgres";
import "pg";

console.log("imported");
