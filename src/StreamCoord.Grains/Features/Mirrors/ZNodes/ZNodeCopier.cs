using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// The state of a <see cref="ZNodeCopier"/>, with the members of <see cref="TreeFollower"/>. An obstacle needs an operator.
/// </summary>
internal sealed record ZNodeProgress(
    TreePosition Position,
    Offset CopiedEnd = default,
    long ChangedAt = 0,
    long? Lag = null,
    string? Problem = null,
    string? Obstacle = null
);

/// <summary>Keeps a follower running through failures on both sides. One call at a time; any thread may read the progress.</summary>
internal sealed class ZNodeCopier(
    string mirror,
    IReadOnlyList<string> roots,
    CheckOperation fence,
    TreeMirrors trees,
    TimeProvider time,
    TreePosition start,
    Attempts attempts
)
{
    private const string Resync = "'streamcoord mirror resync' saves the znodes that are here, and replaces them with the source's.";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    // After a failure that will probably recur, and may cost a read of the source's whole log each time.
    private static readonly TimeSpan LongRetryDelay = TimeSpan.FromSeconds(30);

    private volatile ZNodeProgress _progress = new(start);

    // The follower that a failed fetch has interrupted, which may have read much of the log already.
    private TreeFollower? _interrupted;

    public ZNodeProgress Progress => _progress;

    public static string? DescribeTaken(string? root) => root is null ? null : $"The znode {root} exists here already. {Resync}";

    public async Task RunAsync(KafkaCluster source, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Task attempt = FollowAsync(source, stop);
            string? problem = await attempts.TryAsync(() => attempt);
            _progress = _progress with
            {
                Lag = null,
                Problem = problem is null || stop.IsCancellationRequested ? null : $"Znodes: {problem}",
            };
            bool isLasting =
                attempt.Exception?.InnerException is CopyRefusedException
                {
                    Error: ZNodeError.BadArguments or ZNodeError.MarshallingError or ZNodeError.NodeExists
                };
            await Task.Delay(isLasting ? LongRetryDelay : RetryDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        _interrupted = null;
    }

    /// <summary>Allows the next run to replace the znodes that are here.</summary>
    public async Task RemoveObstacleAsync()
    {
        await trees.HoldAsync(mirror, roots, replaces: true, fence);
        if (await trees.FindAsync(mirror) is { HasDiverged: true })
        {
            await trees.ResetAsync(mirror);
        }
        _progress = new ZNodeProgress(_progress.Position);
    }

    private async Task FollowAsync(KafkaCluster source, CancellationToken stop)
    {
        string? obstacle = await trees.FindAsync(mirror) is { HasDiverged: true }
            ? $"The source has lost znode transactions that were already copied. A failover keeps them. {Resync}"
            : DescribeTaken(trees.FindTaken(mirror, roots));
        _progress = _progress with { Obstacle = obstacle, CopiedEnd = Offset.Zero };
        if (obstacle is not null)
        {
            return;
        }
        RemoteTreeLog log = await RemoteTreeLog.OpenAsync(source, stop);
        (TreeFollower follower, _interrupted) = (_interrupted ?? await StartAsync(), null);
        try
        {
            while (true)
            {
                long lag = await follower.StepAsync(log, stop);
                _progress = new ZNodeProgress(follower.Position, follower.CopiedEnd, follower.ChangedAt, lag);
            }
        }
        catch (KafkaClientException)
        {
            follower.Rewind();
            _interrupted = follower;
            throw;
        }
    }

    private async Task<TreeFollower> StartAsync()
    {
        await trees.HoldAsync(mirror, roots, replaces: false, fence);
        return await trees.FollowAsync(mirror);
    }
}
