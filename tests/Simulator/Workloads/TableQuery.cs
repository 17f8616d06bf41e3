using StreamCoord.Log.Tiering;
using StreamCoord.Tables;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Simulator.Workloads;

internal sealed record TableRow(int Partition, long Offset, long Value);

internal sealed record TableSnapshot(TableRow[] Rows, bool IsFresh);

/// <summary>Reads an append table without a schema through a silo's catalog.</summary>
internal sealed class TableQuery(ITables tables, string topic, string table) : IObjectStore
{
    public static async Task<TableSnapshot> RunAsync(ITables tables, string topic)
    {
        (string path, _, bool isFresh) = (await tables.LoadAsync(topic, isErrors: false, CancellationToken.None))!;
        (var folder, List<TableRow> rows) = (new TableFolder(new TableQuery(tables, topic, path.Split('/')[^3]), ""), []);
        IcebergTable loaded = await IcebergTable.ReadAsync(folder, TableFile.Parse(path), CancellationToken.None);
        foreach (DataFile file in loaded.DataFiles)
        {
            rows.AddRange(
                ParquetInput.Read(await folder.ReadAsync(file.Name, CancellationToken.None), loaded.Metadata.Schema).SelectMany(RowsOf)
            );
        }
        return new([.. rows], isFresh);
    }

    public async Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) =>
        await (await tables.OpenFileAsync(topic, table, key) ?? throw new FileNotFoundException(key)).ReadAsync(position, target, stop);

    public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) => throw new NotSupportedException();

    public IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop) =>
        throw new NotSupportedException();

    public Task DeleteAsync(string key, CancellationToken stop) => throw new NotSupportedException();

    private static IEnumerable<TableRow> RowsOf(RowBuffer group) =>
        Enumerable
            .Range(0, group.Count)
            .Select(row => new TableRow(
                (int)group[KafkaColumns.Partition].Leaves[0].Numbers[row],
                group[KafkaColumns.Offset].Leaves[0].Numbers[row],
                BitConverter.ToInt64(group[KafkaColumns.Value].Leaves[0].BytesOf(row))
            ));
}
