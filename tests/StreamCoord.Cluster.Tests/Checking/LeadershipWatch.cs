using Npgsql;
using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests.Checking;

/// <summary>
/// Polls the leadership table and records violations: two leaders in one epoch, or a decreasing epoch or version. Not thread-safe.
/// </summary>
internal sealed class LeadershipWatch(TestCluster cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<(string Partition, int Epoch), int> _leaders = [];
    private readonly Dictionary<string, PartitionRow> _last = [];
    private readonly List<string> _problems = [];

    public IReadOnlyList<string> Problems => _problems;

    /// <summary>The number of leader epochs observed.</summary>
    public int TermCount => _leaders.Count;

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                IReadOnlyList<PartitionRow> rows = await cluster.Store.PeekRowsAsync();
                // The replacement for a lost store may be stale until recovery.
                foreach (PartitionRow row in cluster.IsStoreLost ? [] : rows)
                {
                    See(row);
                }
            }
            catch (Exception failure) when (failure is NpgsqlException or IOException or TimeoutException)
            {
                // Tests sometimes stop the database.
            }
            await Task.Delay(Interval, CancellationToken.None);
        }
    }

    private void See(PartitionRow row)
    {
        if (row.Leader >= 0 && !_leaders.TryAdd((row.Key, row.Epoch), row.Leader) && _leaders[(row.Key, row.Epoch)] != row.Leader)
        {
            _problems.Add($"{row} had leader {_leaders[(row.Key, row.Epoch)]} in the same epoch.");
        }
        if (
            _last.TryGetValue(row.Key, out PartitionRow? before)
            && (before.Epoch > row.Epoch || before.Version > row.Version || (before.Version == row.Version && before != row))
        )
        {
            _problems.Add($"{before} was followed by {row}.");
        }
        _last[row.Key] = row;
    }
}
