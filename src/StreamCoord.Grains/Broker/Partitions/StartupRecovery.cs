using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// After a crash, recovers the logs that have much to read, those of internal topics first. Otherwise the silo would seem ready while
/// their first requests wait. The other logs are recovered on first use. Thread-safe.
/// </summary>
internal sealed partial class StartupRecovery(
    ReplicaRegistry replicas,
    LeadershipCache rows,
    LogManager logs,
    InternalTopics internalTopics,
    ReplicaConfigs configs,
    MetadataStart start,
    ClusterIdentity identity,
    Attempts attempts,
    TimeProvider time,
    ILogger<StartupRecovery> logger
) : BackgroundJob(new JobSchedule(IntervalMs: 60_000), time, logger), IProblemSource
{
    /// <summary>The problem that a silo lists while it recovers.</summary>
    public static readonly ProblemKind Recovering = new("silo-recovering", SubjectKinds.Broker, "Requests for those partitions wait.");

    /// <summary>A clean stop leaves at most this much in each log.</summary>
    private const long FirstUseBytesMax = 1024 * 1024;

    private const int LogsPerListing = 64;

    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // What the logs that are being recovered have to read. Updated atomically.
    private long _leftBytes;

    /// <summary>Completes when no long recovery is left, also if some have failed.</summary>
    public Task Done => _done.Task;

    public IEnumerable<ClusterProblem> Problems =>
        Volatile.Read(ref _leftBytes) is > 0 and var leftBytes
            ?
            [
                Recovering.Of(
                    replicas.Self,
                    $"Broker {replicas.Self} is recovering from a crash, and has {leftBytes >> 20} MiB left to read."
                ),
            ]
            : [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        try
        {
            long started = Time.GetTimestamp();
            List<(LeadershipRow Row, long SizeBytes)> due = await FindLongAsync();
            Volatile.Write(ref _leftBytes, due.Sum(log => log.SizeBytes));
            await RecoverAsync(due.Where(log => internalTopics.Find(log.Row.TopicId) is not null));
            // What recovery makes of lost files depends on the topic's configuration.
            await (Volatile.Read(ref _leftBytes) > 0 ? start.Done.WaitAsync(stopping) : Task.CompletedTask);
            await RecoverAsync(due.Where(log => internalTopics.Find(log.Row.TopicId) is null));
            if (due.Count > 0)
            {
                LogRecovered(logger, due.Count, due.Sum(log => log.SizeBytes), Time.GetElapsedTime(started).TotalSeconds);
            }
        }
        finally
        {
            Finish();
            Volatile.Write(ref _leftBytes, 0);
            _done.TrySetResult();
        }
    }

    private async Task<List<(LeadershipRow Row, long SizeBytes)>> FindLongAsync()
    {
        LeadershipRow[][] chunks = [.. rows.All.Where(row => row.Keeps(identity.Replica)).Chunk(LogsPerListing)];
        long[][] sizes = await Task.WhenAll(
            chunks.Select(chunk => logs.MeasureRecoveryAsync([.. chunk.Select(row => (row.TopicId, row.Partition))]))
        );
        return [.. chunks.Zip(sizes, Enumerable.Zip).SelectMany(chunk => chunk).Where(log => log.Second > FirstUseBytesMax)];
    }

    // A log that fails here reports that again when it is used.
    private Task<List<string>> RecoverAsync(IEnumerable<(LeadershipRow Row, long SizeBytes)> due) =>
        attempts.TryEachAsync(
            due,
            log => $"{log.Row.Partition}",
            async log =>
            {
                try
                {
                    if (await replicas.FindAsync(log.Row.TopicId, log.Row.Partition) is { } replica)
                    {
                        await (replica.IsInternal || replica.IsConfigured ? Task.CompletedTask : configs.TryReadAsync(replica.TopicId));
                        await replica.HasRecordsAsync();
                    }
                }
                finally
                {
                    Interlocked.Add(ref _leftBytes, -log.SizeBytes);
                }
            }
        );

    [LoggerMessage(2897, LogLevel.Information, "Recovered {Count} logs from a crash: read {SizeBytes} bytes in {Seconds:0.0} s.")]
    private static partial void LogRecovered(ILogger logger, int count, long sizeBytes, double seconds);
}
