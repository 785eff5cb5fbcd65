-- Version 1 of the tables of postgresStore. Every later version has to open them, so this file never changes.
CREATE TABLE IF NOT EXISTS "rollcall_states" (
  collection text COLLATE "C" NOT NULL,
  key text COLLATE "C" NOT NULL,
  version bigint NOT NULL,
  state text,
  PRIMARY KEY (collection, key)
) WITH (fillfactor = 70);
CREATE TABLE IF NOT EXISTS "rollcall_alarms" (
  collection text COLLATE "C" NOT NULL,
  key text COLLATE "C" NOT NULL,
  name text COLLATE "C" NOT NULL,
  at bigint NOT NULL,
  shard integer NOT NULL,
  PRIMARY KEY (collection, key, name)
);
CREATE INDEX IF NOT EXISTS "rollcall_alarms_due" ON "rollcall_alarms" (collection, at, key, shard)
  WHERE at IS NOT NULL;

INSERT INTO rollcall_states (collection, key, version, state) VALUES
  ('shop/cart', 'alice', 1798304400000002, '{"format":1,"migrations":0,"values":{"items":["tea","Käse 🧀"]}}'),
  ('shop/cart', 'bob', 1798304400000101, NULL),
  ('shop/cart', 'carol', 1798304400000200, NULL),
  ('shop/singleton/invoices', '', 9000000000000000, '{"format":1,"migrations":0,"values":{"next":42}}');

INSERT INTO rollcall_alarms (collection, key, name, at, shard) VALUES
  ('shop/cart', 'alice', 'expire', 1798390800000, 17),
  ('shop/cart', 'bob', 'remind', 1798308000000, 1023);
