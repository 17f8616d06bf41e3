using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>The silo uses an application's authenticated identity and ignores any identity claimed in a call.</summary>
[RunsIn(TestTier.Gate)]
public sealed class OutsideCallTests(SecureSiloFixture fixture) : IAsyncDisposable
{
    private readonly GrainOperations _apps = new(fixture);

    public ValueTask DisposeAsync() => _apps.DisposeAsync();

    [Fact]
    public async Task ACall_ThatSaysItIsASilos_IsNot()
    {
        IGrainFactory grains = await _apps.ConnectAsync("dave");
        RequestContext.Set("StreamCoord.Silo", "guessed");

        TopicReply reply = await grains
            .GetGrain<ITopicGrain>(fixture.NewName())
            .Create(new CreateTopicRequest(null, null, new Dictionary<string, string>(), ValidateOnly: false));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, reply.Error);
    }

    [Fact]
    public async Task AGrainThatSilosCallAmongThemselves_IsNotReached_ByItsType()
    {
        string name = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.CreateTopicAsync(name);
        IGrainFactory grains = await _apps.ConnectAsync("admin");

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() =>
            grains.GetGrain<IPartitionGrain>(GrainId.Create("led-partition", $"1/{name}/0")).Describe()
        );
    }

    [Fact]
    public async Task ACaller_OfZnodes_IsTheLoggedInUser()
    {
        string path = $"/{fixture.NewName()}";
        IGrainFactory grains = await _apps.ConnectAsync("dave");
        var client = grains.GetGrain<IZNodeClientGrain>(Guid.NewGuid());
        var observer = new SilentObserver();
        await client.Connect(ZNodeCaller.Service, grains.CreateObjectReference<IZNodeObserver>(observer));

        AclEntry somebodyElse = new(ZNodePermissions.All, "digest", $"somebody:{Convert.ToBase64String(new byte[20])}");
        ZNodeReply created = await client.Request(new CreateOperation(path, null, [somebodyElse]), watch: false);
        ZNodeReply read = await client.Request(new GetDataOperation(path), watch: false);
        ZNodeReply session = await client.Request(new CloseSessionOperation(new SessionId(1)), watch: false);

        Assert.Equal(ZNodeError.Ok, created.Error);
        Assert.Equal(ZNodeError.NoAuth, read.Error);
        Assert.Equal(ZNodeError.NoAuth, session.Error);
        GC.KeepAlive(observer);
    }

    [Fact]
    public async Task ATopic_IsFound_ButNotCreated_WithoutThePermission()
    {
        string name = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.AllowAsync("User:bob", name, new Right(AclOperation.Write, AclResourceType.Topic));
        ITopicGrain topic = (await _apps.ConnectAsync("bob")).GetGrain<ITopicGrain>(name);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await topic.DescribeOrCreate()).Error);
        await admin.CreateTopicAsync(name);
        Assert.Equal(ErrorCode.None, (await topic.DescribeOrCreate()).Error);
    }

    private sealed class SilentObserver : IZNodeObserver
    {
        public Task OnEvents(IReadOnlyList<WatchEvent> events) => Task.CompletedTask;
    }
}
