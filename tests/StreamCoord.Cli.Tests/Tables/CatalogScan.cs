using System.Text.Json.Nodes;
using Avro.File;
using Avro.Generic;
using ParquetSharp;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>Reads an append table without a schema from a silo's file route.</summary>
internal static class CatalogScan
{
    public static string RouteOf(JsonNode? path) => RouteOf((string)path!);

    /// <summary>Returns the rows by partition and offset.</summary>
    public static async Task<List<(int Partition, long Offset, string Value)>> ReadAsync(HttpClient http, JsonNode loaded)
    {
        List<(int, long, string)> rows = [];
        JsonArray snapshots = loaded["metadata"]!["snapshots"]!.AsArray();
        foreach (
            GenericRecord manifest in snapshots is [.., var current] ? await ReadAvroAsync(http, (string)current!["manifest-list"]!) : []
        )
        {
            foreach (
                GenericRecord entry in (await ReadAvroAsync(http, (string)manifest["manifest_path"])).Where(entry =>
                    (int)entry["status"] != 2
                )
            )
            {
                string path = (string)((GenericRecord)entry["data_file"])["file_path"];
                using var file = new ParquetFileReader(new MemoryStream(await http.GetByteArrayAsync(RouteOf(path))));
                for (int number = 0; number < file.FileMetaData.NumRowGroups; number++)
                {
                    using RowGroupReader group = file.RowGroup(number);
                    byte[][] values = Read<byte[]>(group, file.FileMetaData.NumColumns - 1);
                    rows.AddRange(
                        Read<int>(group, 0).Zip(Read<long>(group, 1), values.Select(value => System.Text.Encoding.UTF8.GetString(value)))
                    );
                }
            }
        }
        return [.. rows.Order()];
    }

    private static string RouteOf(string path) => path["s3:/".Length..];

    private static T[] Read<T>(RowGroupReader group, int column)
    {
        using LogicalColumnReader<T> reader = group.Column(column).LogicalReader<T>();
        return reader.ReadAll((int)group.MetaData.NumRows);
    }

    private static async Task<List<GenericRecord>> ReadAvroAsync(HttpClient http, string path)
    {
        using IFileReader<GenericRecord> file = DataFileReader<GenericRecord>.OpenReader(
            new MemoryStream(await http.GetByteArrayAsync(RouteOf(path)))
        );
        return [.. file.NextEntries];
    }
}
