-- The table of grapevine.seeds=database: for SQL Server. Error 2714 means that another session has just created it.
IF OBJECT_ID('grapevine_seeds', 'U') IS NULL
BEGIN TRY
    CREATE TABLE grapevine_seeds (
        cluster_name NVARCHAR(128) COLLATE Latin1_General_BIN2 NOT NULL,
        address      NVARCHAR(263) NOT NULL,
        last_seen    DATETIME2 NOT NULL,
        PRIMARY KEY (cluster_name, address)
    )
END TRY
BEGIN CATCH
    IF ERROR_NUMBER() <> 2714 THROW
END CATCH;
