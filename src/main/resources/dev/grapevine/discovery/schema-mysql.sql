-- The table of grapevine.seeds=database: for MySQL and MariaDB.
CREATE TABLE IF NOT EXISTS grapevine_seeds (
    cluster_name VARCHAR(128) NOT NULL,
    address      VARCHAR(263) NOT NULL,
    last_seen    TIMESTAMP NOT NULL,
    PRIMARY KEY (cluster_name, address)
) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
