using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Sets and commits a group's offset and deletes the group, again and again. The client retries each call, and no attempt may act after
/// its call has succeeded.
/// </summary>
internal sealed class GroupAdministrator(Cluster cluster) : AppWorkload(cluster, "reset", pauseMs: 100)
{
    private int _failureCount;
    private long _lastOffset;

    public override IEnumerable<(string Name, int Count)> Activity => [("administered groups", RoundCount)];

    private TopicPartition Partition => new(Name, 0);

    protected override Task PrepareAsync() => Client.CreateTopicAsync(Name, partitionCount: 1);

    protected override async Task RunRoundAsync()
    {
        // A call that has failed may still act, so its group is not used again.
        while (!await TryAsync(app => ChangeAsync(app.Client, $"{Name}-{_failureCount}")))
        {
            _failureCount++;
            await World.DelayAsync(World.Between(50, 500));
        }
    }

    private async Task ChangeAsync(StreamCoordClient client, string group)
    {
        GroupAdmin groups = client.Groups;
        long? expected = World.Chance(70) ? ++_lastOffset : null;
        OffsetToCommit[] offsets = [new(Partition, new Offset(expected ?? 0), LeaderEpoch.Unknown, null)];
        await (
            expected is null ? groups.DeleteAsync(group)
            : World.Chance(50) ? groups.SetOffsetsAsync(group, offsets)
            : CommitAsync(client, group, offsets)
        );
        await World.DelayAsync(World.Between(0, World.Pick(100, 3_000)));
        IReadOnlyList<FetchedOffset> stored = await groups.ListOffsetsAsync(group);
        long? found = stored is [var only] ? only.Offset.Value : null;
        Client.Require(found == expected, $"A late call has changed the group's offset from '{expected}' to '{found}'.");
    }

    private async Task CommitAsync(StreamCoordClient client, string group, OffsetToCommit[] offsets)
    {
        await using Consumer consumer = client.CreateConsumer(
            new()
            {
                GroupId = group,
                Partitions = [Partition],
                CommitsItself = false,
            }
        );
        await consumer.CommitAsync([offsets[0] with { Offset = Offset.Zero }]);
        await consumer.CommitAsync(offsets);
    }
}
