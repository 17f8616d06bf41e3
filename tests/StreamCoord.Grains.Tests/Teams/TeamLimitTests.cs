using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Grains.Tests.Topics;
using StreamCoord.Security;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Teams;

/// <summary>Tests the stored teams in a running silo, with the races that a cluster has.</summary>
public sealed class TeamLimitTests : IAsyncLifetime
{
    private static readonly Team Shop = new("shop", "shop.") { MaxPartitions = 4 };

    private TopicSilo _silo = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await TopicSilo.StartAsync(new SqliteFile());
        await _silo.RegisterAsync();
        await WriteAsync(new CreateOperation(TeamsNode.Path, TeamsNode.Write(new([Shop])), AclEntry.ReadOnly));
    }

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Theory]
    [InlineData(1, 2, null)]
    [InlineData(2, 1, ErrorCode.PolicyViolation)]
    public async Task ACreationOnAnotherSilo_BetweenTheCountAndTheWrite_IsCounted(int theirs, int attempts, ErrorCode? expected)
    {
        (ErrorCode? refusal, int tried) = await AddThreeAsync(async () =>
            Assert.Equal(ErrorCode.None, await CreateAsync("shop.a", theirs))
        );

        Assert.Equal((expected, attempts), (refusal, tried));
    }

    [Fact]
    public async Task ALimit_ThatIsLoweredBetweenTheCountAndTheWrite_Holds()
    {
        byte[] lower = TeamsNode.Write(new([Shop with { MaxPartitions = 2 }]));

        Assert.Equal((ErrorCode.PolicyViolation, 1), await AddThreeAsync(() => WriteAsync(new SetDataOperation(TeamsNode.Path, lower))));
    }

    [Fact]
    public async Task Partitions_ThatWereAddedWithoutALimit_CountOnceItReturns()
    {
        Assert.Equal(ErrorCode.None, await CreateAsync("shop.a", 1));
        await WriteAsync(new SetDataOperation(TeamsNode.Path, TeamsNode.Write(TeamSet.Empty)));
        Assert.Equal(ErrorCode.None, await CreateAsync("shop.b", 3));
        await WriteAsync(new SetDataOperation(TeamsNode.Path, TeamsNode.Write(new([Shop]))));

        Assert.Equal(ErrorCode.PolicyViolation, await CreateAsync("shop.c", 1));
    }

    [Theory]
    [InlineData("""{"version":2,"teams":[]}""")]
    [InlineData("""{"version":1,"teams":[{"name":"a","prefix":"a"},{"name":"b","prefix":"ab"}]}""")]
    public async Task InvalidTeams_AllowNothing_UntilTheZNodeIsDeleted(string json)
    {
        SecurityState state = _silo.Services.GetRequiredService<SecurityFollower>().State;

        await WriteAsync(new SetDataOperation(TeamsNode.Path, Encoding.UTF8.GetBytes(json)));

        await Poll.UntilAsync(() => !MayRead());
        Assert.Equal([TeamsNode.Path], state.Unreadable);
        Assert.Equal(ErrorCode.PolicyViolation, await CreateAsync("other", 1));
        await WriteAsync(new DeleteOperation(TeamsNode.Path));
        await Poll.UntilAsync(MayRead);
        Assert.Equal(ErrorCode.None, await CreateAsync("other", 1));

        bool MayRead() =>
            Authorizer.Allows(
                state.Current.Acls,
                new() { AllowIfNoAcl = true },
                "User:a",
                "::1",
                AclOperation.Read,
                AclResourceType.Topic,
                "other"
            );
    }

    // Adds partitions as a second silo would, which takes no turns with this one.
    private async Task<(ErrorCode? Refusal, int Attempts)> AddThreeAsync(Func<Task> beforeFirstWrite)
    {
        int attempts = 0;
        TeamPartitions elsewhere = ActivatorUtilities.CreateInstance<TeamPartitions>(_silo.Services);
        (ZNodeReply? reply, TopicReply? refusal) = await elsewhere.AddAsync("shop.b", 3, isForced: false, async counting =>
        {
            await (++attempts == 1 ? beforeFirstWrite() : Task.CompletedTask);
            return await _silo.RunAsync(new MultiOperation(counting), ZNodeCaller.Service);
        });
        Assert.Equal(refusal is null, reply?.IsOk == true);
        return (refusal?.Error, attempts);
    }

    private async Task<ErrorCode> CreateAsync(string topic, int partitions) =>
        (await _silo.Topic(topic).Create(new(partitions, 1, new Dictionary<string, string>(), ValidateOnly: false))).Error;

    private async Task WriteAsync(WriteOperation write) => Assert.True((await _silo.RunAsync(write, ZNodeCaller.Service)).IsOk);
}
