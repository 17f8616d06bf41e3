using StreamCoord.Samples.Tests.Running;

namespace StreamCoord.Samples.Tests;

/// <summary>Checks the final reports of samples that start several instances of themselves.</summary>
public sealed class CoordinationSamplesTests(SiloFixture coord)
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task APausedHolder_WritesNothingAfterTheNext()
    {
        string[] lines = await RunAsync("FencedLock");

        Assert.StartsWith("'one' is refused: ", lines[^2], StringComparison.Ordinal);
        Assert.Equal("The log has reports from 'one', then from 'two', with no stale writes.", lines[^1]);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheJobOfACrashedWorker_GoesToAnother() =>
        Assert.Contains("'two' has sent sales@example.com on delivery 2", await RunAsync("MailQueue"));

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AChangeOfConfiguration_ReachesAllProcesses()
    {
        string[] lines = await RunAsync("ConfigPush");

        Assert.Matches("^All of them have green: Fresh apples, [0-9,]+ ms after it was set.$", lines[^1]);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ALeaderThatIsKilled_IsReplaced_WhichSharesItsWork()
    {
        string[] lines = await RunAsync("LeaderAndWorkers");

        Assert.Matches("^bob leads, and sees members: bob, eve, ", lines[^2]);
        Assert.Equal("eve works on 3 regions: ada's regions were reassigned.", lines[^1]);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task PythonAndGrains_WorkOnTheSameData()
    {
        string[] lines = await RunAsync(
            "PythonAndGrains",
            "--Kafka",
            coord.Silo.Kafka,
            "--ZooKeeper",
            coord.Silo.ZooKeeper,
            "--SiloPort",
            $"{SampleProcess.FreePort()}",
            "--Python",
            "/usr/bin/python3"
        );

        Assert.Equal(
            [
                "ada has 3 apples and owes 2.70 euros",
                "ada has 7 apples and owes 6.30 euros",
                "bob has 5 apples and owes 4.50 euros",
                "eve has 1 apples and owes 0.90 euros",
                "eve has 2 apples and owes 1.80 euros",
                "eve has 3 apples and owes 2.70 euros",
            ],
            lines.Order(StringComparer.Ordinal)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task CompetingWriters_NeverOverdrawAnAccount() =>
        Assert.Equal(
            File.ReadLines(TestSupport.RepositoryFiles.PathOf("src/Samples/Accounts/README.md")).TakeLast(4).Select(line => line.Trim()),
            await RunAsync("Accounts", "--SiloPort", $"{SampleProcess.FreePort()}")
        );

    [Fact, RunsIn(TestTier.Soak)]
    public async Task APlainOrleansClient_UsesTheGrainInterfaces()
    {
        string[] shown = File.ReadAllLines(TestSupport.RepositoryFiles.PathOf("src/Samples/GrainCalls/README.md"))[^5..];

        Assert.Equal(shown.Select(line => line.Trim()), await RunAsync("GrainCalls"));
        Assert.Equal(shown.Select(line => line.Trim()), await RunAsync("GrainCalls"));
    }

    private async Task<string[]> RunAsync(string name, params string[] arguments)
    {
        await using var sample = new SampleProcess(
            name,
            ["--Http", $"{coord.Silo.Http.BaseAddress}", "--Gateway", coord.Silo.Gateway, .. arguments]
        );
        Assert.Equal(0, await sample.AwaitEndAsync());
        return sample.Lines;
    }
}
