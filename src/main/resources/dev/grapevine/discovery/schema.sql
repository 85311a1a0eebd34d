-- The table of grapevine.seeds=database: for PostgreSQL, H2 and Oracle. Before Oracle 23, leave out IF NOT EXISTS.
CREATE TABLE IF NOT EXISTS grapevine_seeds (
    cluster_name VARCHAR(128) NOT NULL,
    address      VARCHAR(263) NOT NULL,
    last_seen    TIMESTAMP WITH TIME ZONE NOT NULL,
    PRIMARY KEY (cluster_name, address)
);
