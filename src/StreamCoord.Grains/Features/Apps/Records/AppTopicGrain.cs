using Orleans.Concurrency;
using StreamCoord.Brokers;
using StreamCoord.Client;
using StreamCoord.Grains.Cluster;
using StreamCoord.Memory;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Apps;

/// <summary>An app's view of a topic on this silo. Remembers the topic's partitions, so that a record needs no call to find them.</summary>
[Reentrant, SiloLocalPlacement, GrainType("app-topic")]
internal sealed class AppTopicGrain(
    AppAppends appends,
    AppQuotas quotas,
    HeardTopics heard,
    ITopicNames names,
    IBrokerSettings settings,
    Failover failover,
    ClientLimits? limits = null
) : AppGrain(limits), ITopic
{
    private (TopicDescription Topic, AppendTarget Target)? _known;

    private string Name => field ??= this.GetPrimaryKeyString();

    private ITopicGrain Owner => field ??= GrainFactory.GetGrain<ITopicGrain>(Name);

    public Task<bool> Create(int? partitionCount, IReadOnlyDictionary<string, string>? configs, CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
            {
                if (configs?.FirstOrDefault(config => config.Value is null).Key is { } name)
                {
                    throw new StreamCoordException(ErrorCode.InvalidConfig, $"The configuration '{name}' is null. Give it a value.");
                }
                // An app calls this at every start, which must not use up its quota.
                if (names.FindId(Name) is null)
                {
                    quotas.TakeMutations(partitionCount ?? 1);
                }
                TopicReply reply = await Owner.Create(new(partitionCount, null, configs?.ToDictionary() ?? [], ValidateOnly: false));
                return reply.Error != ErrorCode.TopicAlreadyExists && Require(reply) is not null;
            },
            cancellationToken
        );

    public Task<int> GetPartitionCount(CancellationToken cancellationToken) =>
        RunAsync(async () => Require(await AskAsync(Owner.Describe, cancellationToken)).Partitions.Count, cancellationToken);

    public Task<RecordPosition> Produce(TopicRecord record, CancellationToken cancellationToken) =>
        ProduceAsync(topic => appends.AppendAsync(topic, record, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<RecordPosition>> ProduceAll(IReadOnlyList<TopicRecord> records, CancellationToken cancellationToken) =>
        ProduceAsync(topic => appends.AppendAllAsync(topic, records, cancellationToken), cancellationToken);

    protected override Exception Unavailable(string message) => new StreamCoordException(ErrorCode.RequestTimedOut, message);

    private static TopicDescription Require(TopicReply reply) =>
        reply.Topic ?? throw new StreamCoordException(reply.Error, reply.Message ?? "The topic was just deleted.");

    // Whatever an append has not reported itself comes before it.
    private static DeliveryFailedException? AsUnwritten(Exception failure) =>
        failure is StreamCoordException refusal and not DeliveryFailedException
            ? new(refusal.Code, refusal.Detail, mayBeWritten: false)
            : null;

    private Task<T> ProduceAsync<T>(Func<AppendTarget, Task<T>> append, CancellationToken cancelled)
    {
        return RunAsync(() => quotas.ServeAsync(QuotaKind.ProducerByteRate, AppendAsync, cancelled), AsUnwritten, cancelled);

        Task<T> AppendAsync() => FindKnown() is { } topic ? append(topic) : LookUpAndAppendAsync();

        async Task<T> LookUpAndAppendAsync() => await append(await LookUpAsync(cancelled));
    }

    // Its max.message.bytes may be out of date. That only sizes batches, and the leader has the last word.
    private AppendTarget? FindKnown() => heard.FindRecent(Name) is { } topic ? TargetOf(topic) : null;

    private AppendTarget TargetOf(TopicDescription topic)
    {
        if (!ReferenceEquals(_known?.Topic, topic))
        {
            long batchBytesMax = TopicConfigs.Number(settings.Current.Complete(topic.Configs), TopicConfigs.MaxMessageBytes);
            _known = (topic, new AppendTarget(Name, topic.TopicId, topic.Partitions.Count, (int)batchBytesMax));
        }
        return _known!.Value.Target;
    }

    private async Task<AppendTarget> LookUpAsync(CancellationToken cancelled)
    {
        bool mayCreate = OutsideCall.Current?.Creation() is null or ErrorCode.None;
        return TargetOf(Require(await AskAsync(mayCreate ? Owner.DescribeOrCreate : Owner.Describe, cancelled)));
    }

    private Task<TopicReply> AskAsync(Func<Task<TopicReply>> describe, CancellationToken cancelled) =>
        failover.RepeatAsync(() => heard.FindForWriteAsync(Name, describe), reply => reply.Error.IsRetriable(), cancelled);
}
