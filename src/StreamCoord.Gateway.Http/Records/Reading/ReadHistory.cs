using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// The history of a partition that a reader's offset belongs to. After a restore or an unclean election, other records have the same
/// offsets (ADR 0064).
/// </summary>
/// <param name="Number">0 until the partition first gives up records, and higher after each such loss.</param>
internal readonly record struct ReadHistory(int Number)
{
    public const int NumberMax = (int.MaxValue / UncleanEpochs.Step) - 1;

    public static ReadHistory First => default;

    public LeaderEpoch FirstEpoch => new(Number * UncleanEpochs.Step);

    public LeaderEpoch LastEpoch => UncleanEpochs.LastOf(FirstEpoch);

    public static ReadHistory Of(LeaderEpoch epoch) => new(epoch.Value / UncleanEpochs.Step);

    /// <summary>The history that a fetch has read, or null if the leader has not said.</summary>
    public static ReadHistory? Of(FetchReply reply) => reply.LeaderEpoch is { } epoch ? Of(epoch) : null;

    /// <summary>
    /// Returns where a reader of this history continues in that of a fetch: at its position, unless the records before it were given up.
    /// Returns null if the leader cannot tell now.
    /// </summary>
    public async Task<Offset?> ResumeAsync(IPartitionGrain leader, Offset position, FetchReply reply, CancellationToken stop)
    {
        if (Of(reply) is not { } current || current.Number <= Number)
        {
            return position;
        }
        try
        {
            EpochEndReply kept = await leader.FindEpochEnd(LastEpoch, reply.LeaderEpoch!.Value).WaitAsync(stop);
            return kept is { Error: ErrorCode.None, EndOffset.Value: >= 0 }
                ? Offset.Min(position, Offset.Max(kept.EndOffset, reply.LogStartOffset))
                : null;
        }
        catch (Exception exception)
            when (exception is not OperationCanceledException && FailureTranslation.Expected(exception) is { IsRetriable: true })
        {
            return null;
        }
    }
}
