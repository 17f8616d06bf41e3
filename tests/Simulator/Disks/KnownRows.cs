using Microsoft.Data.Sqlite;

namespace StreamCoord.Simulator.Disks;

/// <summary>Replaces the SQLite file with the leadership rows that a silo has seen. Storing newer ones takes a flush.</summary>
internal sealed class KnownRows(DiskThread thread, ProcessDisk disk) : IKnownRows
{
    private const int IoErrorCode = 10;

    private readonly Dictionary<(TopicId, int), long> _versions = [];

    public long Now { get; private set; }

    public bool Has(LeadershipRow row) => _versions.GetValueOrDefault((row.TopicId, row.Partition), -1) >= row.InSync.Version;

    public async Task StoreAsync(IReadOnlyList<LeadershipRow> rows)
    {
        if (rows.All(Has))
        {
            return;
        }
        try
        {
            await thread.RunAsync(() => disk.FlushDirectory("/"));
        }
        catch (IOException failure)
        {
            throw new SqliteException(failure.Message, IoErrorCode);
        }
        Now++;
        foreach (LeadershipRow row in rows.Where(row => !Has(row)))
        {
            _versions[(row.TopicId, row.Partition)] = row.InSync.Version;
        }
    }

    // The rest serves to notice a table that was rolled back, which no schedule does.
    public string? FindProblem(IReadOnlyList<LeadershipRow> rows, long since, bool isWhole) => null;

    public Task ForgetAsync(TopicId topicId) => Task.CompletedTask;

    public Task ForgetOthersAsync(IReadOnlyList<LeadershipRow> rows, long since) => Task.CompletedTask;
}
