using StreamCoord.Release.Tests.Platforms;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Release.Tests;

/// <summary>The first start of a single silo is part of the <see cref="Scenario"/>.</summary>
[Collection(Archives.Collection)]
public sealed class FirstStartTests(Archives archives)
{
    [Theory]
    [InlineData(Archives.Native)]
    [InlineData(Archives.Wine)]
    public async Task ACluster_LogsNoWarning_AndSurvivesTheLossOfASilo(string name)
    {
        Platform platform = await archives.PlatformAsync(name);
        string cluster = QuorumAddresses.Choose(3);
        await using RunningSilo first = Start(1);
        await first.AwaitAsync("Waiting for");
        await using RunningSilo second = Start(2);
        await using (RunningSilo third = Start(3))
        {
            RunningSilo[] all = [first, second, third];
            await Task.WhenAll(all.Select(silo => silo.AwaitReadyAsync()));
            using var before = new Clients(third);
            await before.CreateTopicAsync("orders");
            await before.ProduceAsync("orders", "before", Scenario.Text);
            Assert.All(all, silo => silo.AssertNoWarning());
        }

        using var after = new Clients(first);
        await after.ProduceAsync("orders", "after", Scenario.Text);
        Assert.Equal(["before", "after"], after.ReadAll("orders").Select(record => record.Key));

        RunningSilo Start(int node) =>
            new(platform, archives.NewFolder(), [.. RunningSilo.FreePorts, "--node", $"{node}", "--cluster", cluster]);
    }

    [Theory]
    [InlineData("--secure=false")]
    [InlineData("--secure")]
    [InlineData("--secure", "--StreamCoord:Console:Enabled=true")]
    public async Task TheImage_LogsNoWarning_AlsoAtTheNextStart(params string[] options)
    {
        var image = new ImagePlatform((await archives.PlatformAsync(Archives.Image)).Archive) { HasOwnNetwork = true };
        string folder = archives.NewFolder();
        await image.PrepareAsync(folder);
        for (int start = 0; start < 2; start++)
        {
            await using var silo = new RunningSilo(image, folder, options);
            await silo.AwaitReadyAsync();
            silo.AssertNoWarning();
        }
    }

    /// <summary>Wine cannot create the keys.</summary>
    [Theory]
    [InlineData(Archives.Native)]
    [InlineData(Archives.Qemu)]
    [InlineData(Archives.Image)]
    [InlineData(Archives.Tool)]
    [InlineData(Archives.PortableTool)]
    public async Task ASecureSilo_LogsNoWarning_AndServesItsTool(string name)
    {
        Platform platform = await archives.PlatformAsync(name);
        string folder = archives.NewFolder();
        await platform.PrepareAsync(folder);
        await using RunningSilo silo = await RunningSilo.StartAsync(platform, folder, "--secure");

        Assert.Contains("orders", await platform.RunAsync(folder, "topics", "create", "orders"));
        silo.AssertNoWarning();
    }
}
