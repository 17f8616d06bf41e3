using System.Net.Http.Headers;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// An event id that names no <see cref="ReadHistory"/> is from before a partition's first loss, or an older silo or a program has written
/// it since. If other records have its offset by now, a guess would skip or repeat records, so the client must choose. Thread-safe.
/// </summary>
internal sealed class ReusedOffsets(IGrainFactory grains, PartitionReads reads)
{
    private const string Name = "after_loss";
    private const string Refuse = "refuse";
    private const string Rewind = "rewind";
    private const string Continue = "continue";

    public static ApiParameter Parameter { get; } =
        new(
            Name,
            ParameterKind.Text,
            "If the id may be that of a lost record: 'refuse' (default, 410), 'rewind' to the loss, or 'continue'."
        );

    public static string ReadChoice(HttpContext context) =>
        IsFromOlderTool(context) ? Continue : RequestParameters.Choice(context, Name, Refuse, Rewind, Continue);

    /// <summary>Prepares the position of a resumed stream. Its tails move back the offsets that are left in an earlier history.</summary>
    /// <exception cref="RequestException">The client must choose.</exception>
    public async Task SettleAsync(StreamPosition position, TopicDescription topic, string choice, CancellationToken stop)
    {
        List<Task> checks = [];
        foreach (PartitionAssignment each in topic.Partitions.Where(each => UncleanEpochs.FollowsLoss(each.Epoch)))
        {
            if (position.FindHistory(each.Partition) != ReadHistory.First || position[each.Partition] is not { } next)
            {
                continue;
            }
            if (choice == Continue)
            {
                position.Set(each.Partition, ReadHistory.Of(each.Epoch));
            }
            else if (choice == Refuse)
            {
                checks.Add(RequireUnambiguousAsync(new TopicPartition(topic.Name, each.Partition), next, stop));
            }
        }
        await Task.WhenAll(checks);
    }

    // Those versions of 'streamcoord consume --from' post offsets without the parameter. Only the character set gives them away.
    private static bool IsFromOlderTool(HttpContext context) =>
        RequestParameters.Query(context, Name) is null
        && MediaTypeHeaderValue.TryParse(context.Request.ContentType, out MediaTypeHeaderValue? type)
        && type.CharSet == "us-ascii";

    // Beyond the log's end, an offset can only be a lost one.
    private async Task RequireUnambiguousAsync(TopicPartition partition, Offset next, CancellationToken stop)
    {
        OffsetReply end = await reads.FindOffsetAsync(partition, OffsetTimestamps.Latest, stop);
        OperationRefusedException.ThrowIfFailed(end.Error, end.Message);
        EpochEndReply kept = await grains
            .GetGrain<IPartitionGrain>(partition.ToString())
            .FindEpochEnd(ReadHistory.First.LastEpoch, end.LeaderEpoch)
            .WaitAsync(stop);
        OperationRefusedException.ThrowIfFailed(kept.Error, kept.Message);
        if (kept.EndOffset < next && next <= end.Offset)
        {
            RequestException.Throw(
                GatewayErrors.Gone(
                    $"{partition} has given up records, and others have the offsets from {kept.EndOffset} on. The event id does not say "
                        + $"which of them you have read. Add {Name}={Rewind} to read from that offset and miss nothing, or "
                        + $"{Name}={Continue} if you got the id after the loss."
                )
            );
        }
    }
}
