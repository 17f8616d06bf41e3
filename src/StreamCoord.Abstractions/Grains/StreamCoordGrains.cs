using System.Runtime.CompilerServices;
using StreamCoord.Client;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains;

/// <summary>Shortcuts for StreamCoord's grains. They work in a client and in a grain.</summary>
public static class StreamCoordGrains
{
    private static readonly TimeSpan PollWait = TimeSpan.FromSeconds(5);

    /// <summary>Orleans would wait 30 seconds for a gateway that has failed.</summary>
    private static readonly TimeSpan PollLimit = TimeSpan.FromSeconds(15);

    /// <summary>Gets a partition of a topic. Their numbers start at 0.</summary>
    public static IPartition GetPartition(this IGrainFactory grains, string topic, int partition) =>
        grains.GetGrain<IPartition>(new TopicPartition(topic, partition).ToString());

    /// <summary>Gets the partition that has a record.</summary>
    public static IPartition GetPartition(this IGrainFactory grains, RecordPosition position) =>
        grains.GetPartition(position.Topic, position.Partition);

    /// <summary>Gets the grain for sessions, and for changes of several znodes.</summary>
    public static IZNodeTree GetZNodeTree(this IGrainFactory grains) => grains.GetGrain<IZNodeTree>(0);

    /// <summary>Like <see cref="IZNode.Create"/>, with UTF-8 text.</summary>
    public static Task<string> Create(
        this IZNode znode,
        string? text,
        CreateMode mode = CreateMode.Persistent,
        SessionTicket? session = null,
        TimeSpan timeToLive = default,
        IReadOnlyList<AclEntry>? acl = null,
        CancellationToken cancellationToken = default
    ) => znode.Create(NullableText.Encode(text), mode, session, timeToLive, acl, cancellationToken);

    /// <summary>Like <see cref="IZNode.Set"/>, with UTF-8 text.</summary>
    public static Task<int> Set(
        this IZNode znode,
        string? text,
        int version = WriteOperation.AnyVersion,
        CancellationToken cancellationToken = default
    ) => znode.Set(NullableText.Encode(text), version, cancellationToken);

    /// <summary>Starts a session's timeout again. Call it about three times per timeout.</summary>
    /// <exception cref="ZNodeException"><see cref="ZNodeError.SessionExpired"/> if it has ended.</exception>
    public static Task RenewSession(this IZNodeTree tree, SessionTicket session, CancellationToken cancellationToken = default)
    {
        // Orleans waits longer for a failed gateway than a session lasts. So a slow attempt is followed by another, with more patience.
        int attempts = 0;
        var retry = new Retry(TimeProvider.System, session?.Timeout ?? TimeSpan.Zero, PauseMs: 20, PauseMsMax: 200);
        return retry.IdempotentAsync(
            () => AttemptAsync().WaitOrAbandonAsync(TimeSpan.FromSeconds(1 + (attempts++ / 2)), TimeProvider.System, cancellationToken),
            mayPass: failure => failure.IsUnavailable() || failure is IOException,
            stop: cancellationToken
        );

        async Task<bool> AttemptAsync()
        {
            await tree.RenewOnce(session!, cancellationToken);
            return true;
        }
    }

    /// <summary>Yields the committed records from an offset, and then waits for new ones. It continues through every outage.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">The first offset wanted. If retention has deleted it, the oldest record comes first.</param>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="StreamCoordException">The read is refused, or the topic was deleted or has given up records.</exception>
    public static IAsyncEnumerable<StoredRecord> ConsumeAll(
        this IPartition partition,
        long offset,
        CancellationToken cancellationToken = default
    ) => ConsumePagesAsync(partition, offset, TimeProvider.System, cancellationToken);

    // Orleans can stream a grain method's results too, but that ends with the grain's silo. The awaits keep a calling grain's scheduler.
    internal static async IAsyncEnumerable<StoredRecord> ConsumePagesAsync(
        IPartition partition,
        long offset,
        TimeProvider time,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var retry = new Retry(time, TimeSpan.MaxValue, PauseMs: 100, PauseMsMax: 2_000);
        (TopicId?, int)? history = null;
        while (true)
        {
            RecordPage page = await retry.IdempotentAsync(
                () => partition.Consume(offset, wait: PollWait, cancellationToken: stop).WaitOrAbandonAsync(PollLimit, time, stop),
                mayPass: failure => failure.IsUnavailable() || failure is IOException or StreamCoordException { IsRetriable: true },
                stop: stop
            );
            if ((history ??= page.History) != page.History)
            {
                throw new StreamCoordException(
                    ErrorCode.OffsetOutOfRange,
                    $"{partition.GetPrimaryKeyString()} may have other records before offset {offset} than those that were read. The topic "
                        + "was created again, restored, or has had an unclean election. Choose where to continue, and consume again."
                );
            }
            foreach (StoredRecord record in page.Records)
            {
                stop.ThrowIfCancellationRequested();
                yield return record;
            }
            offset = page.Next;
        }
    }
}
