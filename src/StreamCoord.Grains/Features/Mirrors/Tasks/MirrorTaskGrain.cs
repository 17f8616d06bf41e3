using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <inheritdoc cref="IMirrorTaskGrain"/>
/// <remarks>Its steps and fetchers run on its scheduler between calls, so they share state without locks.</remarks>
[NodePlacement, GrainType("mirror-task")]
internal sealed partial class MirrorTaskGrain(MirrorServices services) : Grain, IMirrorTaskGrain, IDisposable
{
    // A call waits this long for the steps that it has started.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stopping = new();
    private readonly BytePace _pace = new(services.Time);
    private readonly Dictionary<PartitionReplica, PartitionTask> _tasks = [];
    private readonly Dictionary<string, BrokerFetcher> _fetchers = [];
    private readonly List<MirrorWarning> _warnings = [];
    private MirrorSource? _source;
    private KafkaCluster? _cluster;
    private long _newestZxid;

    private string Name => field ??= NodeKey.Parse(this.GetPrimaryKeyString()).Key;

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_tasks.Values.Select(task => task.CloseAsync()))
            .WaitAsync(Patience, services.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    public void Dispose()
    {
        _cluster?.Dispose();
        _stopping.Dispose();
    }

    public async Task<MirrorReport> Follow(MirrorOrders orders)
    {
        // A late order could seal or truncate a topic that has been resynced since.
        if (orders.Zxid > 0 && orders.Zxid < _newestZxid)
        {
            return new MirrorReport([], []);
        }
        _newestZxid = Math.Max(_newestZxid, orders.Zxid);
        if (orders.Source != _source)
        {
            Assign([], 0);
            _cluster?.Dispose();
            (_source, _cluster) = (orders.Source, orders.Source is null ? null : services.Remotes.Open(orders.Source, ClusterRole.Source));
        }
        HashSet<PartitionReplica> ended = [.. _tasks.Keys];
        foreach (MirrorTopicOrder order in orders.Topics)
        {
            foreach (PartitionReplica replica in await FindLedAsync(order))
            {
                ended.Remove(replica);
                TaskOf(new(order.Name, replica.Partition), replica).Follow(order, _cluster, _stopping.Token);
            }
        }
        foreach (PartitionReplica replica in ended)
        {
            _tasks[replica].CloseAsync().Ignore();
            _tasks.Remove(replica);
        }
        await Task.WhenAll(_tasks.Values.Select(task => task.Running))
            .WaitAsync(Patience, services.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assign(_cluster is null ? [] : _tasks.Values.Select(task => task.Follower).OfType<PartitionFollower>(), orders.BytesPerSecond);
        var report = new MirrorReport([.. _tasks.Values.Select(task => task.Report())], [.. _warnings]);
        _warnings.Clear();
        return report;
    }

    // Also brings the configuration of followers up to date, so that a promoted topic is writable whichever replica leads next.
    private async ValueTask<IEnumerable<PartitionReplica>> FindLedAsync(MirrorTopicOrder order)
    {
        List<PartitionReplica> replicas = [];
        for (int partition = 0; partition < order.Leaders.Length; partition++)
        {
            if (await services.Replicas.FindAsync(order.TopicId, partition) is { } replica)
            {
                replicas.Add(replica);
            }
        }
        bool isMirrored = order.Step != MirrorStep.Promoted;
        if (replicas.Exists(replica => replica.Log.Config.Mirror == Name != isMirrored))
        {
            await services.Configs.TryRefreshAsync(order.TopicId);
        }
        return replicas.Where(replica => isMirrored && replica.MayLead && replica.Log.Config.Mirror == Name);
    }

    private PartitionTask TaskOf(TopicPartition partition, PartitionReplica replica) =>
        _tasks.GetValueOrDefault(replica)
        ?? (
            _tasks[replica] = new PartitionTask(
                partition,
                replica,
                log => new SavedTail(log, GrainFactory, services.Acls),
                services.Time,
                text =>
                {
                    LogWarning(services.Logger, Name, partition, text);
                    _warnings.Add(new MirrorWarning(partition, text));
                },
                services.Attempts
            )
        );

    private void Assign(IEnumerable<PartitionFollower> followers, long bytesPerSecond)
    {
        ILookup<string, PartitionFollower> led = followers
            .Where(each => each.Source.Leader is not null)
            .ToLookup(each => each.Source.Leader!);
        foreach (string broker in _fetchers.Keys.Union(led.Select(each => each.Key)).ToArray())
        {
            BrokerFetcher fetcher = _fetchers.GetValueOrDefault(broker)
                ?? new BrokerFetcher(Name, new KafkaSourceRecords(_cluster!), _pace, services.Metrics, services.Time, services.Attempts);
            (fetcher.Followers, fetcher.BytesPerSecond) = ([.. led[broker]], bytesPerSecond > 0 ? bytesPerSecond : null);
            if (fetcher.Followers.Length == 0)
            {
                _fetchers.Remove(broker);
            }
            else if (_fetchers.TryAdd(broker, fetcher))
            {
                fetcher.RunAsync(_stopping.Token).Ignore();
            }
        }
    }

    [LoggerMessage(3101, LogLevel.Warning, "Mirror '{Mirror}', partition {Partition}: {Text}")]
    private static partial void LogWarning(ILogger logger, string mirror, TopicPartition partition, string text);
}
