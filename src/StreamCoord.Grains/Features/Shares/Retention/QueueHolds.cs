using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Log;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Tells this silo's replicas which records the queues still need (ADR 0048). Every replica deletes on its own, so every silo asks the
/// coordinators. Thread-safe.
/// </summary>
internal sealed partial class QueueHolds : IRecordHolders
{
    private const int AgeMsMax = 10_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly GroupConfigStore _configs;
    private readonly ShareRoutes _routes;
    private readonly TopicImages _topics;
    private readonly LeadershipCache _rows;
    private readonly ShareOptions _options;
    private readonly TimeProvider _time;
    private readonly Attempts _attempts;
    private readonly ILogger _logger;

    // Guards _survey and _dueMs. One survey runs at a time.
    private readonly Lock _lock = new();
    private Task<QueueStarts[]> _survey = Task.FromResult<QueueStarts[]>([]);
    private long _dueMs = long.MinValue;
    private volatile QueueStarts[] _known = [];

    public QueueHolds(
        GroupConfigStore configs,
        ShareRoutes routes,
        TopicImages topics,
        LeadershipCache rows,
        GroupOptions options,
        TimeProvider time,
        Attempts attempts,
        ILogger<QueueHolds> logger
    )
    {
        _attempts = attempts;
        (_configs, _routes, _topics, _rows, _options, _time, _logger) = (configs, routes, topics, rows, options.Shares, time, logger);
        configs.Changed += _ =>
        {
            lock (_lock)
            {
                _dueMs = long.MinValue;
            }
        };
    }

    /// <summary>The result of the last survey.</summary>
    public IReadOnlyList<QueueStarts> Known => _known;

    private long NowMs => _time.Read().SteadyMs;

    /// <summary>True if a queue is known to refuse producers at its limit. Asks no coordinator.</summary>
    public bool HasRefusingQueue =>
        _configs.Configured.Any(id => _configs.SettingsOf(id) is { DelaysRetention: true, RefusesOverflow: true });

    public async Task<RecordHolds> FindAsync(TopicId topicId, int partition)
    {
        (QueueStarts[] queues, string? name) = (await GetSurveyAsync(), _topics.FindName(topicId));
        LeaderEpoch epoch = _rows.Find(topicId, partition)?.LeaderEpoch ?? LeaderEpoch.Unknown;
        return new([.. queues.Select(queue => queue.Find(topicId, name, partition, epoch)).OfType<RecordHold>()]);
    }

    /// <summary>Returns whether a queue refuses a partition's producers at its limit, or null while that is unknown.</summary>
    public async Task<bool?> MayRefuseAsync(TopicId topicId, int partition)
    {
        (QueueStarts[] queues, string? name) = (await GetSurveyAsync(), _topics.FindName(topicId));
        return queues.Any(queue => queue.Find(topicId, name, partition)?.Refusal is not null) ? true
            : queues.Any(queue => queue.Starts.Topics is null) ? null
            : false;
    }

    private Task<QueueStarts[]> GetSurveyAsync()
    {
        lock (_lock)
        {
            if (NowMs >= _dueMs)
            {
                Task previous = _survey;
                (_dueMs, _survey) = (NowMs + AgeMsMax, Task.Run(() => SurveyAsync(previous)));
            }
            return _survey;
        }
    }

    private async Task<QueueStarts[]> SurveyAsync(Task previous)
    {
        await previous;
        Task loading = Task.WhenAll(_configs.EnsureLoadedAsync(), _topics.Ready);
        if (await _attempts.TryAsync(() => loading.WaitAsync(Patience, _time)) is { } failure)
        {
            LogUnknown(_logger, failure);
            return [new("", _options.RetainedBytesMax, new(null))];
        }
        QueueStarts[][] answered = await Task.WhenAll(
            from groupId in _configs.Configured
            let settings = _configs.SettingsOf(groupId)
            where settings.DelaysRetention
            select AskAsync(
                new(groupId, settings.RetainedBytesMax, new(null))
                {
                    Letters = ShareIds.QueueOf(groupId) is { } queue ? _configs.SettingsOf(queue).DeadLetterTopic : null,
                    Refusal = settings.RefusesOverflow ? RefusalOf(groupId) : null,
                }
            )
        );
        return _known = [.. answered.SelectMany(each => each)];
    }

    private static HoldRefusal RefusalOf(string groupId) =>
        new(
            groupId,
            ShareIds.QueueOf(groupId) is { } queue
                ? $"The dead letters of queue '{queue}' have reached their limit. Redrive them, "
                    + $"raise {ShareConfigs.RetainedBytesMax} of group '{groupId}', or purge them, which cannot be undone."
                : $"Queue '{groupId}' is full: its unfinished jobs have reached {ShareConfigs.RetainedBytesMax}. "
                    + "Let workers finish the oldest jobs, raise that limit, or purge them, which cannot be undone."
        );

    private async Task<QueueStarts[]> AskAsync(QueueStarts queue)
    {
        StartList list = new(null);
        await _attempts.TryAsync(async () =>
            list = await _routes
                .ToCoordinatorAsync(queue.GroupId, group => group.ListStarts(), (_, _) => new(null))
                .WaitAsync(Patience, _time)
        );
        return queue.WithAnswer(
            list,
            _known.FirstOrDefault(each => each.GroupId == queue.GroupId && each.Starts.Topics is not null)?.Starts
        );
    }

    [LoggerMessage(2653, LogLevel.Information, "Retention waits, because the configurations of the queues cannot be read: {Reason}")]
    private static partial void LogUnknown(ILogger logger, string reason);
}
