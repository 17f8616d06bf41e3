using StreamCoord.Groups;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Commits rising offsets. Any client must then read the last one, and no list may omit the group without an error.</summary>
internal sealed class OffsetCommitter(Cluster cluster) : Workload(cluster, "committer", pauseMs: 200)
{
    // The offsets of failed attempts. As in Kafka, one that arrives late replaces a newer offset.
    private readonly HashSet<long> _doubtful = [];
    private Guid _topicId;
    private int _listCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("offset commits", RoundCount), ("lists of groups", _listCount)];

    // It remembers its own coordinator, which may be an earlier one.
    private KafkaClient Reader => field ??= new KafkaClient(Client.Cluster, $"{Name} reader");

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 1);
        _topicId = (await Client.DescribeAsync(Name)).TopicId;
        World.Every(500, () => World.Spawn(CheckListAsync));
    }

    protected override async Task RunRoundAsync()
    {
        int failureCount = Client.FailureCount;
        await Client.CommitAsync(Name, _topicId, RoundCount);
        _ = Client.FailureCount > failureCount && _doubtful.Add(RoundCount);
        await World.DelayAsync(World.Between(0, World.Pick(1, 1_000)));
        long offset = await Reader.FetchOffsetAsync(Name, Name);
        Client.Require(offset == RoundCount || _doubtful.Contains(offset), $"The offset is {offset}, but {RoundCount} was committed last.");
    }

    // Kafka's request lists only one broker's groups. This is the list of the tool and the console.
    private async Task CheckListAsync()
    {
        if (RoundCount > 0 && Client.Cluster.Serving is [_, ..] silos)
        {
            Task<ListGroupsReply> listing = World.Pick(silos).Get<IGrainFactory>().GetGrain<IGroupCatalogueGrain>(0).List();
            await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (listing.IsCompletedSuccessfully && await listing is { Error: ErrorCode.None } list)
            {
                _listCount++;
                Client.Require(list.Groups.Any(group => group.GroupId == Name), "A list of all groups lacks this one.");
            }
        }
    }
}
