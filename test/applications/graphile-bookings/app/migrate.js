import { runMigrations } from "graphile-worker";

await runMigrations({ connectionString: process.env.DATABASE_URL });
