-- Statements for objects_test.py, one on each line. A statement must succeed, unless its comment names an error.
-- Port 8181 is the mock of that test.

-- Databases
CREATE DATABASE shop
CREATE DATABASE shop  -- DatabaseAlreadyExists
CREATE DATABASE IF NOT EXISTS shop
CREATE DATABASE draft
CREATE OR REPLACE DATABASE draft
ALTER DATABASE draft RENAME TO attic
DROP DATABASE attic
USE attic  -- UnknownDatabase
UNDROP DATABASE attic
SHOW DATABASES
USE shop

-- Tables
CREATE TABLE items (id INT, name STRING, price DECIMAL(8, 2) DEFAULT 1.5)
CREATE TABLE items (id INT)  -- TableAlreadyExists
INSERT INTO items VALUES (1, 'nail', 0.1), (2, 'Säge', 12), (3, '锤子', 8)
UPDATE items SET price = price * 2 WHERE id = 1
DELETE FROM items WHERE id = 2
REPLACE INTO items ON (id) VALUES (3, 'hammer', 9), (4, 'glue', 3)
MERGE INTO items USING (SELECT 5 AS id) AS s ON items.id = s.id WHEN NOT MATCHED THEN INSERT (id, name) VALUES (s.id, 'tape')
ALTER TABLE items ADD COLUMN stock INT DEFAULT 7
ALTER TABLE items RENAME COLUMN name TO title
ALTER TABLE items CLUSTER BY (id)
ALTER TABLE items SET OPTIONS (block_per_segment = 10)
COMMENT ON TABLE items IS 'for sale'
SHOW CREATE TABLE items
SELECT * FROM items ORDER BY id
CREATE TABLE cheap AS SELECT id FROM items WHERE price < 5
CREATE OR REPLACE TABLE cheap AS SELECT id FROM items WHERE price < 2
RENAME TABLE cheap TO bargains
DROP TABLE bargains
SELECT * FROM bargains  -- UnknownTable
SELECT name, dropped_on IS NULL FROM system.tables_with_history WHERE database = 'shop' ORDER BY 1, 2
UNDROP TABLE bargains
SELECT * FROM bargains ORDER BY id
TRUNCATE TABLE bargains
SHOW TABLES

-- Table locks
OPTIMIZE TABLE items COMPACT
ALTER TABLE items RECLUSTER

-- Transactions over several tables
BEGIN
INSERT INTO bargains VALUES (10)
INSERT INTO items (id) VALUES (10)
COMMIT
BEGIN
INSERT INTO bargains VALUES (11)
ROLLBACK
INSERT ALL INTO bargains (id) INTO items (id) SELECT 12
SELECT id FROM bargains LEFT JOIN items USING (id) ORDER BY id

-- Views
CREATE VIEW titles AS SELECT title FROM items
ALTER VIEW titles AS SELECT upper(title) AS title FROM items
SELECT * FROM titles ORDER BY title
DROP VIEW titles
SELECT * FROM titles  -- UnknownTable

-- Sequences
CREATE SEQUENCE tickets
CREATE SEQUENCE tickets  -- SequenceError
SELECT nextval(tickets) FROM numbers(3)
SELECT nextval(tickets)
DROP SEQUENCE tickets
SELECT nextval(tickets)  -- SequenceError

-- File formats, stages, and the list of copied files: the second COPY skips the file
CREATE FILE FORMAT piped TYPE = CSV FIELD_DELIMITER = '|'
SHOW FILE FORMATS
CREATE STAGE inbox FILE_FORMAT = (TYPE = CSV)
SELECT name, stage_type FROM system.stages
COPY INTO @inbox/ids.csv FROM (SELECT 20) SINGLE = true USE_RAW_PATH = true INCLUDE_QUERY_ID = false OVERWRITE = true
COPY INTO bargains FROM @inbox FILE_FORMAT = (FORMAT_NAME = 'piped')
COPY INTO bargains FROM @inbox
SELECT * FROM bargains ORDER BY id
TRUNCATE TABLE bargains
COPY INTO bargains FROM @inbox
DROP STAGE inbox
LIST @inbox  -- UnknownStage
DROP FILE FORMAT piped
DROP FILE FORMAT piped  -- UnknownFileFormat

-- Connections
CREATE CONNECTION bucket STORAGE_TYPE = 's3' ENDPOINT_URL = 'http://127.0.0.1:8181' REGION = 'local' ACCESS_KEY_ID = 'id' SECRET_ACCESS_KEY = 'secret'
SHOW CONNECTIONS
DROP CONNECTION bucket
DESC CONNECTION bucket  -- UnknownConnection

-- Network and password policies, users, roles, grants and ownership
CREATE NETWORK POLICY office ALLOWED_IP_LIST = ('192.0.2.0/24')
ALTER NETWORK POLICY office SET BLOCKED_IP_LIST = ('192.0.2.9')
SHOW NETWORK POLICIES
CREATE PASSWORD POLICY lengthy PASSWORD_MIN_LENGTH = 12
ALTER PASSWORD POLICY lengthy SET PASSWORD_MAX_RETRIES = 3
DESC PASSWORD POLICY lengthy
CREATE USER ada IDENTIFIED BY 'short' WITH SET PASSWORD POLICY = 'lengthy'  -- InvalidPassword
CREATE USER ada IDENTIFIED BY 'Long-enough-1' WITH SET PASSWORD POLICY = 'lengthy'
ALTER USER ada WITH SET NETWORK POLICY = 'office'
DROP NETWORK POLICY office  -- NetworkPolicyIsUsedByUser
CREATE ROLE clerk
GRANT SELECT, INSERT ON shop.items TO ROLE clerk
REVOKE INSERT ON shop.items FROM ROLE clerk
GRANT ROLE clerk TO ada
SELECT privileges, object_name FROM show_grants('role', 'clerk') ORDER BY 2, 1
SELECT name, roles, network_policy, password_policy FROM system.users ORDER BY name
GRANT OWNERSHIP ON shop.items TO ROLE public
SELECT name, owner FROM system.tables WHERE database = 'shop' ORDER BY name
DROP USER ada
DROP ROLE clerk
DROP NETWORK POLICY office
DROP PASSWORD POLICY lengthy

-- Functions and procedures
CREATE FUNCTION gross AS (net) -> net * 1.2
ALTER FUNCTION gross AS (net) -> net * 1.25
SELECT gross(100)
DROP FUNCTION gross
SELECT gross(100)  -- UnknownFunction
SET enable_experimental_procedure = 1
CREATE PROCEDURE answer() RETURNS INT LANGUAGE SQL AS $$ BEGIN RETURN 42; END; $$
CALL PROCEDURE answer()
DROP PROCEDURE answer()
CALL PROCEDURE answer()  -- UnknownProcedure

-- Dictionaries
CREATE DICTIONARY codes (k STRING NOT NULL, v STRING NOT NULL) PRIMARY KEY k SOURCE (redis(host = '127.0.0.1' port = '8181'))
RENAME DICTIONARY codes TO labels
SHOW CREATE DICTIONARY labels
DROP DICTIONARY labels
SHOW CREATE DICTIONARY labels  -- UnknownDictionary

-- Catalogs
CREATE CATALOG lake TYPE = ICEBERG CONNECTION = (TYPE = 'rest' ADDRESS = 'http://127.0.0.1:8181' WAREHOUSE = 'lake')
SHOW CATALOGS
DROP CATALOG lake

-- Global settings
SET GLOBAL max_block_size = 1234
SELECT value, level FROM system.settings WHERE name = 'max_block_size'
UNSET GLOBAL max_block_size

-- The cache of query results
SET enable_query_result_cache = 1
SET query_result_cache_min_execute_secs = 0
SELECT sum(id) FROM items
SELECT sum(id) FROM items
SET enable_query_result_cache = 0
SELECT sql, num_rows FROM system.query_cache

-- The registration of the query node
SELECT count(*) FROM system.clusters
