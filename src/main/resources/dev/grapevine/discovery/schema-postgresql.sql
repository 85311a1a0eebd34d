-- The table of grapevine.seeds=database: for PostgreSQL, where IF NOT EXISTS fails if two sessions run it together.
-- The block is in single quotes, because Spring splits a script at the semicolons between dollar quotes.
DO 'BEGIN
    CREATE TABLE IF NOT EXISTS grapevine_seeds (
        cluster_name VARCHAR(128) NOT NULL,
        address      VARCHAR(263) NOT NULL,
        last_seen    TIMESTAMP WITH TIME ZONE NOT NULL,
        PRIMARY KEY (cluster_name, address)
    );
EXCEPTION WHEN unique_violation OR duplicate_table OR duplicate_object THEN NULL;
END';
