using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>A KIP-848 pattern leaves out the topics that its client may not describe.</summary>
[RunsIn(TestTier.Gate)]
public sealed class PatternRightsTests(SecureSiloFixture fixture) : IAsyncDisposable
{
    private readonly GrainOperations _apps = new(fixture);
    private readonly string _name = fixture.NewName();

    public ValueTask DisposeAsync() => _apps.DisposeAsync();

    [Fact]
    public async Task AKafkaConsumer_GetsATopic_OnceItIsAllowed()
    {
        await using KafkaClient alice = await fixture.LogInAsync("alice");
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = _name,
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicRegex = $"{_name}.*",
            TopicPartitions = [],
        };

        await CheckAsync("User:alice", async () =>
            (await alice.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(join, 1)).Assignment?.TopicPartitions.Count
        );
    }

    [Fact]
    public async Task AnApp_GetsATopic_OnceItIsAllowed_WhomeverItNames()
    {
        IConsumerGroupGrain group = (await _apps.ConnectAsync("bob")).GetGrain<IConsumerGroupGrain>(_name);
        var join = new ConsumerHeartbeatRequest
        {
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            TopicPattern = $"{_name}.*",
            Owned = [],
            Subscriber = new("User:admin", "127.0.0.1", []),
        };

        await CheckAsync("User:bob", async () => (await group.ConsumerHeartbeat(join)).Assignment?.Count);
    }

    private async Task CheckAsync(string principal, Func<Task<int?>> countAssigned)
    {
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        // The denied topic is the older, so a coordinator that knows the other knows both.
        await admin.CreateTopicAsync($"{_name}denied");
        await admin.CreateTopicAsync($"{_name}open");
        await admin.AllowAsync(principal, _name, new Right(AclOperation.Read, AclResourceType.Group));
        await admin.AllowAsync(principal, $"{_name}open", new Right(AclOperation.Read, AclResourceType.Topic));
        Assert.Equal(1, await Poll.ForAsync(countAssigned, count => count > 0));
        Assert.Equal(1, await countAssigned());

        await admin.AllowAsync(principal, $"{_name}denied", new Right(AclOperation.Read, AclResourceType.Topic));

        Assert.Equal(2, await Poll.ForAsync(countAssigned, count => count > 1));
    }
}
