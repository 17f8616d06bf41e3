using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cli.Tests;

/// <summary>Follows docs/operating/postgresql.md with PostgreSQL's own programs.</summary>
[RunsIn(TestTier.Soak)]
public sealed class DatabaseUpkeepTests : IAsyncDisposable
{
    private readonly PostgreSqlServer _database = new();
    private readonly LocalCluster _cluster = new();
    private readonly List<string> _acknowledged = [];

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _database.DisposeAsync();
    }

    [Fact]
    public async Task AnUpgrade_NeedsNoRecovery_ButADumpDoes()
    {
        await StartAsync();

        await _database.UpgradeAsync();
        await AssertIntactAsync();
        await _cluster.StopAsync(1);
        await _cluster.StartAsync(1);
        await AssertIntactAsync();
        await _cluster.StopAsync(1);

        await _database.DumpAndRestoreAsync();
        await AssertRefusedAsync("restored from a dump");
        await _database.UpgradeAsync();
        await AssertRefusedAsync("restored from a dump");
        await RecoverAsync();
        await AssertIntactAsync();
    }

    [Fact]
    public async Task AStandby_NeedsARecovery_OnlyIfItLacksAChangeOfLeaders()
    {
        await StartAsync();
        await _database.CreateStandbyAsync();
        (await _cluster.RunAsync(1, "topics create late")).Done();
        (await _cluster.RunAsync(1, "produce late", "first")).Done();

        await _database.FailOverAsync();
        await AssertIntactAsync();
        await _cluster.StopAsync(1);
        await _cluster.StartAsync(1);
        await Poll.ForAsync(() => _cluster.RunAsync(1, "produce late", "second"), result => result.Code == ExitCodes.Done);
        Assert.Equal(["first", "second"], (await _cluster.RunAsync(1, "consume late --from-beginning --exit")).Done().Lines);

        await _database.CreateStandbyAsync();
        await _cluster.StopAsync(1);
        await _cluster.StartAsync(1);
        await AssertIntactAsync();
        await _database.FailOverAsync();
        await Poll.ForAsync(() => _cluster.RunAsync(1, "problems"), list => list.Out.Contains("cluster recover"));
        Assert.Equal(ExitCodes.Refused, (await _cluster.RunAsync(1, "cluster status")).Code);
        Assert.Contains("rolled back", (await _cluster.RunAsync(1, "cluster safe-to-stop 1")).Out, StringComparison.Ordinal);
        await _cluster.StopAsync(1);
        await AssertRefusedAsync("has seen version");
        await RecoverAsync();
        await AssertIntactAsync();
    }

    private async Task StartAsync()
    {
        await _cluster.UseDatabaseAsync(_database);
        await _cluster.StartAsync(1);
        (await _cluster.RunAsync(1, "topics create orders")).Done();
        await AssertIntactAsync();
    }

    private async Task AssertRefusedAsync(string reason) =>
        Assert.Contains(
            reason,
            (await Assert.ThrowsAsync<StreamCoordStartException>(() => _cluster.StartAsync(1))).Message,
            StringComparison.Ordinal
        );

    private async Task RecoverAsync()
    {
        Task<ToolResult> recovery = Tool.RunAsync([
            "cluster",
            "recover",
            "--yes",
            "--database",
            _cluster.Settings["Cluster:ConnectionString"],
        ]);
        // The silo is refused until the request has arrived.
        await Poll.RetryAsync(
            async () =>
            {
                await _cluster.StartAsync(1);
                return true;
            },
            failure => failure is StreamCoordStartException
        );
        (await recovery).Done();
    }

    private async Task AssertIntactAsync()
    {
        string value = $"{Guid.NewGuid()}";
        await Poll.ForAsync(() => _cluster.RunAsync(1, "produce orders", value), result => result.Code == ExitCodes.Done);
        _acknowledged.Add(value);
        await _cluster.AwaitHealthyAsync(1);
        Assert.Empty(_acknowledged.Except((await _cluster.RunAsync(1, "consume orders --from-beginning --exit")).Done().Lines));
    }
}
