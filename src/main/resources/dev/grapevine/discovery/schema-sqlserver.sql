-- The table of grapevine.seeds=database: for SQL Server.
CREATE TABLE grapevine_seeds (
    cluster_name NVARCHAR(128) COLLATE Latin1_General_BIN2 NOT NULL,
    address      NVARCHAR(263) NOT NULL,
    last_seen    DATETIME2 NOT NULL,
    PRIMARY KEY (cluster_name, address)
);
