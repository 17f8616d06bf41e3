using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.Transactions;
using StreamCoord.Schemas;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.Undo;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Undo;

/// <summary>Lets deleted topics return.</summary>
internal sealed class TopicUndoer(
    DeletedTopicCache cache,
    DeletedTopicStore deleted,
    TopicStore store,
    TopicRemoval removal,
    KeptOffsets offsets,
    KeptAcls keptAcls,
    ReturningAcls acls,
    DeferredMarkers markers,
    LeadershipCache rows,
    BrokerSettingsInForce settings,
    EventLog events,
    ISchemaRegistry schemas,
    IGrainFactory grains,
    TimeProvider time,
    Attempts attempts
) : IUndoer
{
    /// <summary>Leaves room for a suffix.</summary>
    private const int StemCharsMax = 230;

    private const string MayRepeat =
        "A transaction with later offsets was still open at the deletion. If it has committed, its group processes those records again.";

    /// <summary>The size is only a hint, so it does not delay an undo for long.</summary>
    private static readonly TimeSpan MeasureLimit = TimeSpan.FromSeconds(1);

    public string Kind => SubjectKinds.Topic;

    public async Task<IReadOnlyList<Mistake>> ListAsync(ZNodeCaller caller, CancellationToken stop)
    {
        DeletedTopic[] kept = [.. cache.Kept];
        DeletedTopic[] requested = [.. kept.Where(topic => topic.By is null)];
        IReadOnlyDictionary<Zxid, Origin>? authors =
            requested.Length == 0
                ? null
                : await events.FindAuthorsAsync(
                    [.. requested.Select(topic => new Zxid(topic.RequestZxid))],
                    requested.Min(topic => topic.DeletedMs) - TimeSpan.MillisecondsPerMinute
                );
        return
        [
            .. kept.Select(topic => new Mistake(
                $"{Kind[0]}{topic.Id}",
                topic.Name,
                $"Deleted topic {topic.Name}",
                topic.DeletedMs,
                topic.DeletedMs + topic.KeepMs,
                topic.By ?? authors?.GetValueOrDefault(new Zxid(topic.RequestZxid))
            )
            {
                Topics = [topic.Name],
            }),
        ];
    }

    public async Task<PreparedUndo> PrepareAsync(Mistake mistake, string? newName, ZNodeCaller caller, CancellationToken stop)
    {
        DeletedTopic topic = await RequireKeptAsync(mistake);
        await removal.EnsureNameFreedAsync(topic);
        await store.SyncAsync();
        if (await markers.FindObstacleAsync(topic) is { } obstacle)
        {
            throw new IOException(obstacle);
        }
        string name = newName ?? await FindFreeNameAsync(topic.Name);
        if ((TopicRules.CheckName(name) ?? TopicReturn.CheckFree(await store.FindNameAsync(name))) is { } refusal)
        {
            throw new OperationRefusedException(refusal.Error, refusal.Message);
        }
        (string Name, string Value, string Notice)[] changes =
        [
            .. ReturnRules.Adjust(
                settings.Current.Complete(topic.Configs),
                time.Read().AgeMs(topic.DeletedMs),
                await FindMissingSubjectAsync(topic, name)
            ),
        ];
        AclBinding[] added = acls.Plan(topic.Name, await keptAcls.ReadAsync(topic), name);
        int groupCount = (await offsets.ReadAsync(topic)).Count;
        string?[] notices =
        [
            await DescribeSizeAsync(topic),
            await offsets.MayBeBehindAsync(topic) ? MayRepeat : null,
            added is [] ? null : $"So that no one gains access, the name {name} gets {added.Length} ACL(s).",
        ];
        return new(
            name,
            [
                .. Describe(topic, name, isChosen: newName is not null, groupCount),
                .. notices.OfType<string>(),
                .. changes.Select(change => change.Notice),
            ],
            async () =>
            {
                await acls.CreateAsync(added);
                TopicReply reply = await grains
                    .GetGrain<ITopicKeeperGrain>(name)
                    .Undelete(topic.Id, changes.ToDictionary(change => change.Name, change => change.Value));
                OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
                if (name != topic.Name)
                {
                    ((IEventLog)events).Changed("Renamed the deleted", Kind, topic.Name, $"name={topic.Name}", $"name={name}");
                }
            }
        );
    }

    public async Task PurgeAsync(Mistake mistake)
    {
        if (!await removal.TryPurgeAsync(await RequireKeptAsync(mistake)))
        {
            throw new OperationRefusedException(
                ErrorCode.RequestTimedOut,
                $"The deleted topic '{mistake.Name}' has just been changed. Try again."
            );
        }
        ((IEventLog)events).Changed("Purged the deleted", Kind, mistake.Name);
    }

    private static IEnumerable<string> Describe(DeletedTopic topic, string name, bool isChosen, int groupCount)
    {
        yield return $"Topic {topic.Name} returns with its records in {topic.PartitionCount} partition(s), its configuration, "
            + $"and the offsets of {groupCount} group(s).";
        if (name != topic.Name)
        {
            yield return $"{(isChosen ? "It" : "Its name is taken, so it")} will be called {name}. "
                + "Schema subjects stay with the old name, which also keeps its ACLs.";
        }
    }

    private async Task<string?> DescribeSizeAsync(DeletedTopic topic)
    {
        Task<(long Records, long SizeBytes)?[]> measuring = Task.WhenAll(
            from row in rows.RowsOf(topic.TopicId)
            let node = NodeKey.Of(row.LeaderNode ?? row.InSync.Members[0].Node, "")
            select grains.GetGrain<INodeDeletionsGrain>(node).Measure(row.TopicId, row.Partition)
        );
        measuring.Ignore();
        return
            await attempts.TryAsync(() => measuring.WaitAsync(MeasureLimit, time)) is null
            && await measuring is var logs
            && !logs.Contains(null)
            ? $"It has up to {logs.Sum(log => log!.Value.Records)} record(s), "
                + $"and {logs.Sum(log => log!.Value.SizeBytes) >> 20} MiB on disk."
            : null;
    }

    private async Task<string?> FindMissingSubjectAsync(DeletedTopic topic, string name) =>
        topic.Configs.ContainsKey(TopicConfigs.Table)
        && (await schemas.SyncAsync()).Subjects is var subjects
        && subjects.ContainsKey($"{topic.Name}-value")
        && !subjects.ContainsKey($"{name}-value")
            ? $"{name}-value"
            : null;

    private async Task<DeletedTopic> RequireKeptAsync(Mistake mistake)
    {
        DeletedTopic? topic = await deleted.FindLatestAsync(mistake.Id[1..]);
        TopicReply refusal = TopicReturn.Refuse(topic);
        return topic is { IsKept: true } ? topic : throw new OperationRefusedException(refusal.Error, refusal.Message);
    }

    private async Task<string> FindFreeNameAsync(string former)
    {
        string name = former;
        for (int number = 1; await store.FindNameAsync(name) is not null; number++)
        {
            name = $"{former[..Math.Min(former.Length, StemCharsMax)]}-restored{(number == 1 ? "" : $"-{number}")}";
        }
        return name;
    }
}
