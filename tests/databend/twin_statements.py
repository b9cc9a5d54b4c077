"""The statements of twin_test.py. `#` stands for a number that the seed draws, and "; " separates statements."""

from dataclasses import dataclass

COPY = "COPY INTO d.t (id, v) FROM '{files}#/' FILE_FORMAT = (TYPE = CSV)"
SETUP = [
    "SET enable_experimental_procedure = 1",
    "CREATE DATABASE d",
    "CREATE TABLE d.t (id INT, v INT)",
    "INSERT INTO d.t VALUES (1, 1), (2, 2), (3, 3)",
    COPY.replace("#", "0"),
    "CREATE TABLE d.other AS SELECT 1 AS id",
    "CREATE ROLE IF NOT EXISTS r",
    "CREATE USER IF NOT EXISTS u IDENTIFIED BY 'hunter2hunter2'",
    "GRANT SELECT ON d.t TO ROLE r",
]
# Both tenants get some of these before the mistakes.
EARLIER = [
    "INSERT INTO d.t (id, v) VALUES (1#, #)",
    COPY.replace("#", "1"),
    COPY.replace("#", "2"),
    "UPDATE d.t SET v = v + # WHERE id = 2",
    "DELETE FROM d.t WHERE id = 3",
    "CREATE OR REPLACE TABLE d.t AS SELECT id, v FROM d.t",
    "DROP TABLE d.other; CREATE TABLE d.other AS SELECT 2 AS id",
    "GRANT INSERT ON d.* TO ROLE r",
    "GRANT ROLE r TO u",
]
# Both tenants get all of these afterwards, in the seed's order.
FURTHER = [
    COPY.replace("#", "0") + "; " + COPY.replace("#", "3") + "; SELECT * FROM d.t",
    "ALTER TABLE d.t RENAME TO moved; UNDROP TABLE d.t; SELECT * FROM d.t; DROP TABLE d.t; ALTER TABLE d.moved RENAME TO t",
    "DROP TABLE d.t; UNDROP TABLE d.t; SELECT * FROM d.t",
    "ALTER DATABASE d RENAME TO moved; ALTER DATABASE moved RENAME TO d",
    "DROP DATABASE d; UNDROP DATABASE d",
    "GRANT UPDATE ON d.t TO ROLE r",
    "INSERT INTO d.t (id, v) VALUES (2#, #)",
    "UNDROP TABLE d.fresh; CREATE TABLE d.fresh (id INT); UNDROP DATABASE fresh",
]
TABLES = "SELECT database, name, owner, comment, cluster_by FROM system.tables WHERE database IN ('d', 'd_new', 'fresh', 'moved', 'gone')"
OTHER_OBJECTS = [
    "SELECT name, owner FROM system.databases WHERE name <> 'busy'",
    "SELECT name, view_query FROM system.views WHERE database = 'd'",
    "SELECT name, auth_type, default_role, roles, network_policy, password_policy FROM system.users",
    "SELECT name, inherited_roles_name FROM system.roles",
    "SELECT name, definition FROM system.user_functions",
    "SELECT name, stage_type, owner, comment FROM system.stages",
    "SELECT name, arguments, comment FROM system.procedures",
    "SHOW CREATE DICTIONARY d.k",
    *(f"SHOW {kind}" for kind in ("SEQUENCES", "CONNECTIONS", "FILE FORMATS", "NETWORK POLICIES", "PASSWORD POLICIES", "CATALOGS")),
]


@dataclass
class Mistake:
    statements: list
    words: str  # a pattern for what `history --brief` calls it
    options: str  # those with which an operator finds it
    needs: list  # what both tenants get first
    later: list  # what the erring tenant gets before the undo: always with a detour, and otherwise if the seed says so
    detour: tuple  # two statements that move the object out of the way of a namesake, and back


def mistake(text, words, options, needs="", later="", detour=()):
    return Mistake(text.split("; "), words, options, *(part.split("; ") if part else [] for part in (needs, later)), detour)


def on_table(text, words, needs=""):
    return mistake(text, words, "--table d.t", needs, "INSERT INTO d.t (id) VALUES (77)")


def of_named_object(kind, options, create, replace, name="x", alter=None):
    """The creation, the replacement, the change and the drop of an object that SQL knows only by its name."""
    exists = [f"DROP {kind} IF EXISTS {name}", f"CREATE {kind} {name} {create}"]
    return [mistake(exists[1], f"CREATE {kind}", options, exists[0]),
            mistake(f"DROP {kind} {name}", f"DROP {kind}", options, "; ".join(exists)),
            *([mistake(f"CREATE OR REPLACE {kind} {name} {replace}", f"CREATE OR REPLACE {kind}", options, "; ".join(exists))] if replace else []),
            *([mistake(f"ALTER {kind} {name} {alter}", f"(ALTER|CREATE OR REPLACE) {kind}", options, "; ".join(exists))] if alter else [])]


def keys(prefix):
    return f"--prefix __fd_{prefix}/{{tenant}}/"


TABLE_DETOUR = "ALTER TABLE d.t RENAME TO away", "ALTER TABLE d.away RENAME TO t"
DATABASE_DETOUR = "ALTER DATABASE d RENAME TO away", "ALTER DATABASE away RENAME TO d"
NAMESAKE = "CREATE TABLE d.t AS SELECT 5 AS id"
ANOTHER_BLOCK = "INSERT INTO d.t (id, v) VALUES (0, 0), (200, 0)"
VIEW = "CREATE OR REPLACE VIEW d.w AS SELECT 1"
DICTIONARY = "(k STRING NOT NULL, v STRING NOT NULL) PRIMARY KEY k SOURCE (redis(host = '127.0.0.1' port = '{port}'))"
PROCEDURE = "RETURNS INT LANGUAGE SQL COMMENT = '%d' AS $$ BEGIN RETURN 1;END;$$"
LAKE = "CREATE CATALOG lake TYPE = ICEBERG CONNECTION = (TYPE = 'rest' ADDRESS = 'http://127.0.0.1:{port}' WAREHOUSE = 'lake')"

# These are all kinds of statement that change the catalog without a licence, except two: `undo` never takes nextval() back,
# and the package's sessions share their global settings over all tenants, so undo_test.py has those.
MISTAKES = [
    on_table("INSERT INTO d.t (id, v) VALUES (50, 50)", "INSERT"),
    on_table("INSERT /*+ SET_VAR(deduplicate_label='{tenant}') */ INTO d.t (id, v) VALUES (51, 51)", "INSERT"),
    on_table("INSERT OVERWRITE d.t (id, v) VALUES (50, 50)", "DELETE"),
    on_table("INSERT OVERWRITE d.t (id, v) SELECT number, 0 FROM numbers(20)", "INSERT OVERWRITE"),
    on_table(COPY.replace("#", "3"), "COPY"),
    on_table("UPDATE d.t SET v = 0", "UPDATE"),
    on_table("DELETE FROM d.t WHERE id < 3", "DELETE"),
    on_table("DELETE FROM d.t", "DELETE"),
    on_table("TRUNCATE TABLE d.t", "(DELETE or )?TRUNCATE"),
    on_table("REPLACE INTO d.t (id, v) ON (id) VALUES (1, 9)", "UPDATE"),
    on_table("REPLACE INTO d.t (id, v) ON (id) VALUES (1, 9), (60, 9)", "INSERT"),
    on_table("MERGE INTO d.t USING (SELECT 1 AS id) AS s ON t.id = s.id WHEN MATCHED THEN DELETE", "DELETE"),
    on_table("MERGE INTO d.t USING (SELECT number * 7000 + 1 AS id FROM numbers(2)) AS s ON t.id = s.id WHEN MATCHED THEN UPDATE SET v = 8 "
             "WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id)", "INSERT"),
    on_table("OPTIMIZE TABLE d.t COMPACT", "UPDATE or OPTIMIZE", ANOTHER_BLOCK),
    on_table("OPTIMIZE TABLE d.t COMPACT SEGMENT", "UPDATE or OPTIMIZE", ANOTHER_BLOCK),
    on_table("ALTER TABLE d.t RECLUSTER FINAL", "UPDATE", f"ALTER TABLE d.t CLUSTER BY (id); {ANOTHER_BLOCK}"),
    on_table("ANALYZE TABLE d.t", "UPDATE"),
    on_table("ALTER TABLE d.t FLASHBACK TO (SNAPSHOT => '{snapshot}')", "DELETE", ANOTHER_BLOCK),
    on_table("ALTER TABLE d.t ADD COLUMN c INT DEFAULT 3", "ALTER TABLE ADD COLUMN c"),
    on_table("ALTER TABLE d.t ADD COLUMN filled DOUBLE DEFAULT rand() * 0", "ALTER TABLE ADD COLUMN filled"),
    on_table("ALTER TABLE d.t DROP COLUMN v", "ALTER TABLE DROP COLUMN v"),
    on_table("ALTER TABLE d.t RENAME COLUMN v TO w", "ALTER TABLE RENAME COLUMN v TO w"),
    on_table("ALTER TABLE d.t MODIFY COLUMN v BIGINT", "ALTER TABLE MODIFY COLUMN v"),
    on_table("COMMENT ON TABLE d.t IS 'wrong'", "ALTER TABLE"),
    on_table("COMMENT ON COLUMN d.t.v IS 'wrong'", "ALTER TABLE"),
    mistake("ALTER TABLE d.t CLUSTER BY (v)", "ALTER TABLE", "--table d.t"),
    mistake("ALTER TABLE d.t DROP CLUSTER KEY", "ALTER TABLE", "--table d.t", "ALTER TABLE d.t CLUSTER BY (id)"),
    mistake("ALTER TABLE d.t SET OPTIONS (block_per_segment = 10)", "ALTER TABLE", "--table d.t"),
    mistake("ALTER TABLE d.t UNSET OPTIONS (block_per_segment)", "ALTER TABLE", "--table d.t", "ALTER TABLE d.t SET OPTIONS (block_per_segment = 9)"),
    mistake("INSERT ALL INTO d.t (id) INTO d.other (id) SELECT 12", "INSERT", "--database d"),
    mistake("BEGIN; INSERT INTO d.other VALUES (9); DELETE FROM d.t WHERE id = 1; COMMIT", "DELETE", "--database d"),
    mistake("CREATE TABLE d.fresh (id INT)", "CREATE TABLE", "--table d.fresh"),
    mistake("CREATE TRANSIENT TABLE d.fresh LIKE d.t", "CREATE TABLE", "--table d.fresh"),
    mistake("CREATE TABLE d.fresh AS SELECT * FROM d.t", "CREATE TABLE", "--table d.fresh"),
    *(mistake(f"CREATE OR REPLACE TABLE d.t {how}", "CREATE OR REPLACE TABLE", "--table d.t --deleted", "", later, TABLE_DETOUR)
      for how in ("(id INT)", "AS SELECT 7 AS id") for later in ("", "INSERT INTO d.t VALUES (77)")),
    mistake("ALTER TABLE d.t RENAME TO fresh", "RENAME TABLE TO fresh", "--table d.t"),
    *(mistake("DROP TABLE d.t", "DROP TABLE", "--table d.t --deleted", "", later, TABLE_DETOUR)
      for later in ("", NAMESAKE, f"{NAMESAKE}; DROP TABLE d.t")),
    mistake("DROP TABLE d.t ALL", "DROP TABLE", "--table d.t --deleted"),
    mistake("UNDROP TABLE d.gone", "UNDROP TABLE", "--table d.gone", "CREATE TABLE d.gone AS SELECT 1 AS id; DROP TABLE d.gone"),
    mistake("CREATE VIEW d.fresh AS SELECT 1", "CREATE VIEW", "--table d.fresh"),
    mistake("ALTER VIEW d.w AS SELECT 2", "ALTER VIEW", "--table d.w", VIEW),
    mistake("CREATE OR REPLACE VIEW d.w AS SELECT 2", "CREATE OR REPLACE VIEW", "--table d.w", VIEW),
    mistake("DROP VIEW d.w", "DROP VIEW", "--table d.w", VIEW),
    mistake("CREATE DATABASE fresh", "CREATE DATABASE", "--database fresh"),
    *(mistake("CREATE OR REPLACE DATABASE d", "CREATE OR REPLACE DATABASE", "--database d --deleted", "", later, DATABASE_DETOUR)
      for later in ("", NAMESAKE)),
    mistake("ALTER DATABASE d RENAME TO fresh", "RENAME DATABASE TO fresh", "--database d"),
    *(mistake("DROP DATABASE d", "DROP DATABASE", "--database d --deleted", "", later, DATABASE_DETOUR)
      for later in ("", "CREATE DATABASE d", "CREATE DATABASE d; DROP DATABASE d")),
    mistake("UNDROP DATABASE gone", "UNDROP DATABASE", "--database gone", "CREATE DATABASE gone; DROP DATABASE gone"),
    mistake("GRANT OWNERSHIP ON d.w TO ROLE public", "GRANT OWNERSHIP TO public", "--table d.w", VIEW),
    mistake("GRANT ALL ON *.* TO ROLE r", "GRANT", "--role r"),
    mistake("REVOKE SELECT ON d.t FROM ROLE r", "REVOKE", "--role r", "GRANT SELECT ON d.t TO ROLE r"),
    mistake("GRANT DROP ON d.* TO u", "GRANT", "--sql-user u"),
    mistake("GRANT ROLE second TO u", "GRANT", "--sql-user u", "CREATE ROLE IF NOT EXISTS second"),
    mistake("REVOKE ROLE r FROM u", "REVOKE", "--sql-user u", "GRANT ROLE r TO u"),
    mistake("CREATE ROLE fresh", "CREATE ROLE", "--role fresh"),
    mistake("DROP ROLE r", "DROP ROLE", "--role r --deleted"),
    mistake("CREATE USER fresh IDENTIFIED BY 'hunter2hunter2'", "CREATE USER", "--sql-user fresh"),
    mistake("CREATE OR REPLACE USER u IDENTIFIED WITH no_password", "CREATE OR REPLACE USER", "--sql-user u --deleted"),
    mistake("ALTER USER u WITH DEFAULT_ROLE = 'r'", "ALTER USER", "--sql-user u"),
    mistake("DROP USER u", "DROP USER", "--sql-user u --deleted"),
    *of_named_object("FUNCTION", keys("udfs"), "AS (n) -> n + 1", "AS (n) -> n + 2", alter="AS (n) -> n + 3"),
    *of_named_object("STAGE", keys("stages"), "COMMENT = 'a'", "COMMENT = 'b'"),
    *of_named_object("SEQUENCE", keys("sequence"), "COMMENT = 'a'", "COMMENT = 'b'"),
    *of_named_object("CONNECTION", keys("connection"), "STORAGE_TYPE = 'fs'",
                     "STORAGE_TYPE = 's3' ENDPOINT_URL = 'http://127.0.0.1:{port}' REGION = 'local' "
                     "ACCESS_KEY_ID = 'id' SECRET_ACCESS_KEY = 'secret'"),
    *of_named_object("FILE FORMAT", keys("file_formats"), "TYPE = CSV", "TYPE = TSV"),
    *of_named_object("NETWORK POLICY", keys("network_policies"), "ALLOWED_IP_LIST = ('192.0.2.0/24')", "ALLOWED_IP_LIST = ('192.0.2.0/25')",
                     alter="SET BLOCKED_IP_LIST = ('192.0.2.9')"),
    *of_named_object("PASSWORD POLICY", keys("password_policies"), "PASSWORD_MIN_LENGTH = 12", "PASSWORD_MIN_LENGTH = 13",
                     alter="SET PASSWORD_MAX_RETRIES = 3"),
    *of_named_object("PROCEDURE", keys("procedure"), PROCEDURE % 1, PROCEDURE % 2, "x()"),
    *of_named_object("DICTIONARY", "--prefix __fd_dictionar", DICTIONARY, DICTIONARY + " COMMENT 'b'", "d.k"),
    mistake("RENAME DICTIONARY d.k TO d.fresh", "RENAME DICTIONARY TO fresh", "--prefix __fd_dictionar",
            f"CREATE OR REPLACE DICTIONARY d.k {DICTIONARY}"),
    mistake(LAKE, "CREATE CATALOG", keys("catalog"), "DROP CATALOG IF EXISTS lake"),
    mistake("DROP CATALOG lake", "DROP CATALOG", keys("catalog"), LAKE),
]
