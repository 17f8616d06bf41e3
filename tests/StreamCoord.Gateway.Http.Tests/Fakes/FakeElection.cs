using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Tests.Fakes;

/// <summary>Node 2 has the newest log of every partition, up to offset 7.</summary>
internal sealed class FakeElection : IUncleanElection
{
    public Task<UncleanElectionReply> ElectAsync(TopicId topicId, int partition, bool acceptLoss) =>
        Task.FromResult(
            new UncleanElectionReply(
                ErrorCode.None,
                acceptLoss ? "Records are lost." : "Records would be lost.",
                new NodeId(2),
                new Offset(7)
            )
        );

    public async Task<IReadOnlyList<(TopicPartition Partition, UncleanElectionReply Reply)>> ElectAllAsync(bool acceptLoss) =>
        [(new("__znodes", 0), await ElectAsync(default, 0, acceptLoss))];
}
