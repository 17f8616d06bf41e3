using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>Commits of a consumer group's members with any epoch that they have had, mostly for a partition that they own.</summary>
internal static class EpochRequests
{
    public static readonly RequestKind Commit = RequestKind
        .Change(draw =>
        {
            (string member, int epoch, string topic, int partition) = Choose(draw);
            return new OffsetCommitRequest
            {
                GroupId = GroupRequests.Own(draw),
                MemberId = member,
                GenerationIdOrMemberEpoch = epoch,
                Topics =
                [
                    new()
                    {
                        Name = topic,
                        TopicId = draw.IdOf(topic),
                        Partitions = [new() { PartitionIndex = partition, CommittedOffset = draw.Below(100) }],
                    },
                ],
            };
        })
        .From(9);

    /// <summary>In the older flow, where a refused commit leaves the transaction as it is.</summary>
    public static readonly RequestKind CommitInTransaction = RequestKind
        .Change(draw =>
        {
            (string member, int epoch, string topic, int partition) = Choose(draw);
            (long id, short producerEpoch) = draw.Known.Producers.GetValueOrDefault(TransactionRequests.Id(draw));
            return new TxnOffsetCommitRequest
            {
                TransactionalId = TransactionRequests.Id(draw),
                GroupId = GroupRequests.Own(draw),
                ProducerId = id,
                ProducerEpoch = producerEpoch,
                MemberId = member,
                GenerationId = epoch,
                Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, CommittedOffset = draw.Below(100) }] }],
            };
        })
        .From(3)
        .UpTo(4);

    private static (string Member, int Epoch, string Topic, int Partition) Choose(Draw draw)
    {
        (string Group, string Id) member = (GroupRequests.Own(draw), draw.Of("a", "a", "b"));
        (string, int)[] owned =
        [
            .. from topic in draw.Known.Assigned.GetValueOrDefault(member, [])
            from known in draw.Known.TopicIds
            where known.Value == topic.TopicId
            orderby known.Key
            from index in topic.Partitions.Order()
            select (known.Key, index),
        ];
        (string name, int partition) = owned.Length > 0 && draw.Chance(80) ? draw.Of(owned) : (draw.Topic(), draw.Partition());
        int[] epochs = draw.Known.Epochs.GetValueOrDefault(member, [0]);
        return (member.Id, draw.Of(draw.Chance(50) ? epochs : [.. epochs.TakeLast(2)]), name, partition);
    }
}
