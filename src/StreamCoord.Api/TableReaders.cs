namespace StreamCoord.Api;

/// <summary>The lines that attach a query engine to the Iceberg catalog, as the tool and the console show them.</summary>
public static class TableReaders
{
    /// <summary>Returns each engine's name and lines.</summary>
    /// <param name="silo">The address of a silo's HTTP listener.</param>
    /// <param name="topic">The topic to query.</param>
    public static IReadOnlyList<(string Engine, string Lines)> For(Uri silo, string topic)
    {
        string address = silo.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
        string load = $"""
            from pyiceberg.catalog import load_catalog
            table = load_catalog("streamcoord", uri="{address}/iceberg").load_table(("default", "{topic}"))
            """;
        return
        [
            ("PyIceberg", $"{load}\nprint(table.scan().to_arrow())"),
            ("Polars", $"import polars\n{load}\nprint(polars.scan_iceberg(table, storage_options=table.config).collect())"),
            (
                "Trino",
                $"""
                # etc/catalog/streamcoord.properties
                connector.name=iceberg
                iceberg.catalog.type=rest
                iceberg.rest-catalog.uri={address}/iceberg
                fs.native-s3.enabled=true
                s3.endpoint={address}
                s3.path-style-access=true
                s3.region=us-east-1
                s3.aws-access-key=streamcoord
                s3.aws-secret-key=unused
                # SELECT * FROM streamcoord.default."{topic.Replace('.', '_')}"
                """
            ),
            (
                "ClickHouse",
                $"""
                SET allow_experimental_database_iceberg = 1;
                CREATE DATABASE streamcoord ENGINE = DataLakeCatalog('{address}/iceberg')
                    SETTINGS catalog_type = 'rest', warehouse = 'streamcoord';
                SELECT * FROM streamcoord.`default.{topic.Replace('.', '_')}`;
                """
            ),
            (
                "Spark",
                $"""
                # spark-defaults.conf. With its cache, Spark would not see new records.
                spark.sql.catalog.streamcoord=org.apache.iceberg.spark.SparkCatalog
                spark.sql.catalog.streamcoord.type=rest
                spark.sql.catalog.streamcoord.uri={address}/iceberg
                spark.sql.catalog.streamcoord.io-impl=org.apache.iceberg.aws.s3.S3FileIO
                spark.sql.catalog.streamcoord.s3.endpoint={address}
                spark.sql.catalog.streamcoord.cache-enabled=false
                # SELECT * FROM streamcoord.default.`{topic}`
                """
            ),
            (
                "DuckDB",
                $"""
                ATTACH 'streamcoord' AS streamcoord (TYPE iceberg, ENDPOINT '{address}/iceberg', AUTHORIZATION_TYPE 'none');
                -- A statement reads as of its start. Run this one first, so that the next sees the newest records.
                DESCRIBE streamcoord."default"."{topic}";
                SELECT * FROM streamcoord."default"."{topic}";
                """
            ),
        ];
    }
}
