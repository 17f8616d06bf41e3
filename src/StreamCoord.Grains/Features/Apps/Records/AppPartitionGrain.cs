using Orleans.Concurrency;
using StreamCoord.Client;
using StreamCoord.Grains.Cluster;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Apps;

/// <summary>An app's view of a partition on this silo: reads from its leader, and commits to its groups' coordinators.</summary>
[Reentrant, SiloLocalPlacement, GrainType("app-partition")]
internal sealed class AppPartitionGrain(
    AppQuotas quotas,
    ITopicNames names,
    IdSource ids,
    Failover failover,
    TimeProvider time,
    ClientLimits? limits = null
) : AppGrain(limits), IPartition
{
    private const int FetchBytesMax = 1024 * 1024;
    private const int WaitMsMax = 10_000;

    /// <summary>A page is not empty only because aborted records come first, unless they fill this many fetches.</summary>
    private const int FetchesMax = 64;

    // Null while a commit uses it. A concurrent commit registers its own.
    private CommitSender? _idleSender;

    private TopicPartition Partition =>
        TopicPartition.TryParse(this.GetPrimaryKeyString(), out TopicPartition partition)
            ? partition
            : throw new StreamCoordException(
                ErrorCode.UnknownTopicOrPartition,
                $"'{this.GetPrimaryKeyString()}' is not a partition. Name one like 'orders/0', or use GetPartition."
            );

    private IPartitionGrain Leader => field ??= GrainFactory.GetGrain<IPartitionGrain>(Partition.ToString());

    public Task<RecordPage> Consume(long offset, int countMax, TimeSpan wait, CancellationToken cancellationToken) =>
        RunAsync(
            () =>
                offset < 0 || countMax < 1 || wait < TimeSpan.Zero
                    ? throw Invalid(
                        $"The offset ({offset}) and the wait ({wait}) must not be negative, and the count ({countMax}) at least 1."
                    )
                    : quotas.ServeAsync(
                        QuotaKind.ConsumerByteRate,
                        () => ReadAsync(new Offset(offset), countMax, wait, cancellationToken),
                        cancellationToken
                    ),
            cancellationToken
        );

    public Task<long> GetEnd(CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
            {
                OffsetReply reply = await AskAsync(
                    () => Leader.FindOffset(OffsetTimestamps.Latest, IsolationLevel.ReadCommitted),
                    found => found.Error,
                    cancellationToken
                );
                Require(reply.Error, reply.Message);
                return reply.Offset.Value;
            },
            cancellationToken
        );

    public Task Commit(string group, long offset, CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
            {
                IConsumerGroupGrain coordinator = GroupOf(group);
                OffsetToCommit next =
                    offset < 0
                        ? throw Invalid($"The offset to commit must not be negative, but is {offset}.")
                        : new(Partition, new Offset(offset), LeaderEpoch.Unknown, null);
                // A coordinator accepts an offset for any partition. The leader names a missing one, and knows one that is new here.
                await (names.Contains(Partition) ? Task.CompletedTask : GetEnd(cancellationToken));
                var request = new CommitOffsetsRequest(CommitOffsetsRequest.NoGeneration, "", null, -1, [next]);
                CommitSender sender = _idleSender ?? new(ids.Invoke);
                _idleSender = null;
                OffsetsReply reply = await failover.RepeatAsync(
                    () => sender.SendAsync(() => coordinator.CommitOffsets(request), attempt => attempt()),
                    found => found.Error.IsRetriable() || found.Error == ChangeTickets.Refusal,
                    cancellationToken
                );
                _idleSender = sender;
                ErrorCode error = reply.Partitions is [var only] ? only.Error : reply.Error;
                Require(
                    error == ChangeTickets.Refusal ? ErrorCode.NotCoordinator : error,
                    error == ErrorCode.UnknownMemberId
                        ? $"Only the members of group '{group}' can commit now. Stop them, or use another name."
                        : $"Group '{group}' has not confirmed the offset of {Partition}. {reply.Message}"
                );
                return true;
            },
            cancellationToken
        );

    public Task<long?> GetCommitted(string group, CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
            {
                FetchOffsetsReply reply = await AskAsync(
                    () => GroupOf(group).FetchOffsets([Partition], member: null, isStable: true),
                    ErrorOf,
                    cancellationToken
                );
                Require(ErrorOf(reply), $"The offset of group '{group}' in {Partition} cannot be read now. {reply.Message}");
                return reply.Offsets is [{ Offset.Value: >= 0 and var offset }] ? offset : default(long?);
            },
            cancellationToken
        );

    protected override Exception Unavailable(string message) => new StreamCoordException(ErrorCode.RequestTimedOut, message);

    private static ErrorCode ErrorOf(FetchOffsetsReply reply) => reply.Offsets is [var only] ? only.Error : reply.Error;

    private static StreamCoordException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    private static void Require(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            throw new StreamCoordException(error, message?.TrimEnd() ?? "The cluster rejected the request.");
        }
    }

    private IConsumerGroupGrain GroupOf(string? group) =>
        string.IsNullOrWhiteSpace(group)
            ? throw new StreamCoordException(ErrorCode.InvalidGroupId, "The group's name is empty.")
            : GrainFactory.GetGrain<IConsumerGroupGrain>(group);

    private Task<T> AskAsync<T>(Func<Task<T>> read, Func<T, ErrorCode> errorOf, CancellationToken cancelled) =>
        failover.RepeatAsync(() => read().WaitOrAbandonAsync(cancelled), reply => errorOf(reply).IsRetriable(), cancelled);

    private async Task<RecordPage> ReadAsync(Offset from, int countMax, TimeSpan wait, CancellationToken cancelled)
    {
        long begun = time.GetTimestamp();
        int fetchBytes = (int)Math.Min(FetchBytesMax, countMax * 16L * 1024);
        for (int fetches = 1; ; fetches++)
        {
            FetchReply reply = await AskAsync(
                () => Leader.Fetch(new(from, fetchBytes, WaitMsLeft(), IsolationLevel.ReadCommitted)),
                found => found.Error,
                cancelled
            );
            using RecordData data = reply.Data;
            if (reply.Error == ErrorCode.OffsetOutOfRange && from < reply.LogStartOffset)
            {
                from = reply.LogStartOffset;
                continue;
            }
            Require(reply.Error, reply.SkipTo > from ? $"{reply.Message} Consume from offset {reply.SkipTo} to skip them." : reply.Message);
            quotas.Count(QuotaKind.ConsumerByteRate, data.Bytes.Length);
            RecordPage page = PageReader.Read(Partition, reply, from, countMax);
            if (!page.IsEmpty || page.Next == from.Value || fetches >= FetchesMax)
            {
                return page;
            }
            (from, fetchBytes) = (new Offset(page.Next), FetchBytesMax);
        }

        int WaitMsLeft() => (int)Math.Max(0, Math.Min(wait.TotalMilliseconds, WaitMsMax) - time.GetElapsedTime(begun).TotalMilliseconds);
    }
}
