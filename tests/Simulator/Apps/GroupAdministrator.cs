using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Sets a group's offset and deletes the group, again and again. The client retries each call, and no attempt may act after its call has
/// succeeded.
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
        while (!await TryAsync(app => ChangeAsync(app.Client.Groups, $"{Name}-{_failureCount}")))
        {
            _failureCount++;
            await World.DelayAsync(World.Between(50, 500));
        }
    }

    private async Task ChangeAsync(GroupAdmin groups, string group)
    {
        long? expected = World.Chance(60) ? ++_lastOffset : null;
        await (
            expected is { } offset
                ? groups.SetOffsetsAsync(group, [new(Partition, new Offset(offset), LeaderEpoch.Unknown, null)])
                : groups.DeleteAsync(group)
        );
        await World.DelayAsync(World.Between(0, World.Pick(100, 3_000)));
        IReadOnlyList<FetchedOffset> stored = await groups.ListOffsetsAsync(group);
        long? found = stored is [var only] ? only.Offset.Value : null;
        Client.Require(found == expected, $"A late call has changed the group's offset from '{expected}' to '{found}'.");
    }
}
