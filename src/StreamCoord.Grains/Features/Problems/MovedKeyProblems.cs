using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Problems;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Problems;

/// <summary>
/// Reports for a day that partitions were added to a topic that needs each key in one partition. Any silo that sees it happen notes it in
/// a znode, so that it outlasts a restart. One per silo; thread-safe.
/// </summary>
internal sealed partial class MovedKeyProblems : BackgroundJob, IProblemSource
{
    private const long ReportedMs = TimeSpan.MillisecondsPerDay;
    private const int NotedMax = 100;

    private static readonly ProblemKind Moved = new("keys-moved", SubjectKinds.Topic, "A key can have a value in several partitions.");

    private readonly IGrainFactory _grains;
    private readonly ILogger _logger;
    private readonly ProgressNode<Growth[]> _node;

    // The topics with a key index or an upsert table, by name.
    private readonly ConcurrentDictionary<string, StoredTopic> _keyed = new();
    private readonly ConcurrentQueue<Growth> _unnoted = new();

    // The znode's content. Replaced by the rounds.
    private volatile Growth[] _noted = [];

    public MovedKeyProblems(
        TopicImages images,
        ServiceTree tree,
        ClusterIdentity identity,
        IGrainFactory grains,
        TimeProvider time,
        ILogger<MovedKeyProblems> logger
    )
        : base(new JobSchedule(2_000), time, logger)
    {
        (_grains, _logger, _node) = (grains, logger, new(tree, "/streamcoord/moved-keys", identity.ClusterId));
        images.Refreshed += See;
    }

    public IEnumerable<ClusterProblem> Problems =>
        from growth in _noted
        let topic = _keyed.GetValueOrDefault(growth.Topic)
        let ageMs = Time.Read().AgeMs(growth.AtMs)
        where topic?.TopicId.Value == growth.TopicId && ageMs < ReportedMs
        let message = $"Topic '{growth.Topic}' has grown from {growth.From} to {growth.To} partitions, so producers send most keys to "
            + $"another one. {MovedKeys.Describe(topic.Configs)} Write existing keys to their former partition, or delete them there."
        select Moved.Of(growth.Topic, message) with
        {
            AgeMs = ageMs,
        };

    protected override bool IsIdle => _keyed.IsEmpty;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (_keyed.IsEmpty)
        {
            _unnoted.Clear();
            return;
        }
        _noted = await _node.ReadAsync() ?? [];
        for (; _unnoted.TryPeek(out Growth? growth); _unnoted.TryDequeue(out _))
        {
            if (!_noted.Any(each => each.TopicId == growth.TopicId && each.To >= growth.To) && await MayHaveKeysAsync(growth))
            {
                Growth[] all = [.. _noted.Where(each => each.Topic != growth.Topic).Append(growth).TakeLast(NotedMax)];
                await _node.WriteAsync(all);
                _noted = all;
            }
        }
    }

    // Another silo may have written first, and the tree reports its own outages.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogNotNoted(_logger, failure);

    private void See(string name, StoredTopic? topic)
    {
        if (topic is not { IsBeingDeleted: false } || MovedKeys.Describe(topic.Configs) is null)
        {
            _keyed.TryRemove(name, out _);
            return;
        }
        if (
            _keyed.TryGetValue(name, out StoredTopic? known)
            && known.TopicId == topic.TopicId
            && known.PartitionCount < topic.PartitionCount
        )
        {
            _unnoted.Enqueue(new(name, topic.TopicId.Value, known.PartitionCount, topic.PartitionCount, Time.Read().NowMs));
        }
        _keyed[name] = topic;
        Wake();
    }

    private async Task<bool> MayHaveKeysAsync(Growth growth)
    {
        for (int partition = 0; partition < growth.From; partition++)
        {
            PartitionDescription log = await _grains
                .GetGrain<IPartitionGrain>(new TopicPartition(growth.Topic, partition).ToString())
                .Describe();
            if (log.Error != ErrorCode.None || log.LogEndOffset > Offset.Zero)
            {
                return true;
            }
        }
        return false;
    }

    [LoggerMessage(7210, LogLevel.Debug, "The list of topics whose keys have moved could not be read or written.")]
    private static partial void LogNotNoted(ILogger logger, Exception failure);

    private sealed record Growth(string Topic, Guid TopicId, int From, int To, long AtMs);
}
